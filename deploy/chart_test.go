package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kruntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/kubernetes/scheme"
)

const (
	one     = `{image: registry.test/sluice:1, replicas: 1, config: {hostname: mx.test, routes: [{domains: [a.test], servers: [{address: "mail.a.test:25"}]}]}}`
	several = `{image: registry.test/sluice:1, secret: s, config: {hostname: mx.test, routes: [{domains: [a.test], mx: true}]}}`
	all     = `{image: registry.test/sluice:1, secret: s, tlsSecret: t, service: {type: NodePort, annotations: {a.test/b: c}},
		proxyProtocol: {enabled: true, trustedCIDRs: [10.0.0.0/8]}, autoscaling: {enabled: true}, clamd: {enabled: true},
		config: {hostname: mx.test, shutdown: {delay: 30s}, console: {url: "https://filter.test"}, limits: {memory: 2GiB}, routes: [{domains: [a.test], mx: true}]}}`
	twoSecrets = `{image: i, secret: s, config: {hostname: mx.test, routes: [{domains: [a.test], mx: true}],
		cluster: {secret: ["${file:/run/secrets/sluice/cluster}", "${file:/run/secrets/sluice/next}"]}}}`
	withModel = `{image: i, replicas: 1, llm: {url: "http://ollama.models.svc:11434/v1", model: "small:4b", send: header, secret: ai},
		config: {hostname: mx.test, llm: {per_day: 100}, routes: [{domains: [a.test], mx: true}]}}`
	provider = `{image: registry.test/sluice:1, secret: s, tlsSecret: t, extraSecrets: [passwords], tenantConfigMaps: [tenants-a, tenants-b],
		redis: {secret: r, caSecret: ca, clientCertSecret: t}, vault: {secret: v, keys: [new, old]},
		stores: [{name: eu, url: "https://s3.test", bucket: mail, secret: s3, caSecret: ca}, {name: us, url: "https://s3.test", bucket: more, credentials: role},
			{name: asia, url: "https://s3.test", bucket: third, credentials: role}],
		relay: {enabled: true, tlsSecret: out, service: {type: LoadBalancer, port: 587, loadBalancerSourceRanges: [192.0.2.0/24]}, proxyProtocol: {enabled: true, trustedCIDRs: [10.0.0.0/24]}},
		networkPolicy: {enabled: true, relay: [{ipBlock: {cidr: 10.0.0.0/24}}], console: [{podSelector: {matchLabels: {app: ingress}}}]},
		serviceAccount: {create: true, annotations: {a.test/role: mail}}, imagePullSecrets: [{name: pull}], priorityClassName: high,
		nodeSelector: {pool: mail}, tolerations: [{key: mail, operator: Exists}], affinity: {podAffinity: {}}, podLabels: {team: mail}, podAnnotations: {a.test/b: "1"},
		extraEnv: [{name: TZ, value: UTC}], extraVolumes: [{name: model, configMap: {name: model}}], extraVolumeMounts: [{name: model, mountPath: /etc/sluice-model}],
		clamd: {enabled: true, nodeSelector: {pool: large}},
		config: {hostname: mx.test, console: {url: "https://filter.test"}, copies: true, vault: {held: 7d}, cluster: {redis_wait: 50ms},
			routes: [{name: customers, servers: [{address: "mail.a.test:25"}]}], provision: {route: customers},
			relay: {clients: [{name: office, tenant: tenants-b, password: "${file:/run/secrets/extra/passwords/office}"}]}}}`
)

// Kubernetes knows every field of what the chart makes, Services lead to ports of pods,
// and the program takes its configuration.
func TestChart(t *testing.T) {
	b, err := program()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		values  string
		objects int
		delay   string
	}{
		"one": {one, 5, "10s"}, "several": {several, 5, "10s"}, "all": {all, 11, "30s"}, "provider": {provider, 14, "10s"},
		"one with a secret": {"{secret: s, " + one[1:], 5, "10s"},
		"only folders":      {`{image: i, replicas: 1, tenantConfigMaps: [a], config: {hostname: mx.test}}`, 5, "10s"},
		"platform":          {platform, 16, "10s"},
		"two secrets":       {twoSecrets, 5, "10s"},
		"language model":    {withModel, 5, "10s"},
	} {
		t.Run(name, func(t *testing.T) {
			objects, err := render(c.values)
			if err != nil || len(objects) != c.objects {
				t.Fatalf("%d objects, want %d: %v", len(objects), c.objects, err)
			}
			ports := map[string]bool{} // of pods, by label and name or number
			for _, object := range objects {
				if d, ok := object.(*appsv1.Deployment); ok {
					for _, port := range d.Spec.Template.Spec.Containers[0].Ports {
						ports[d.Spec.Template.Labels["app"]+" "+port.Name] = true
					}
				}
			}
			for _, object := range objects {
				switch object := object.(type) {
				case *corev1.Service:
					for _, port := range object.Spec.Ports {
						if to := object.Spec.Selector["app"] + " " + port.TargetPort.StrVal; port.TargetPort.StrVal != "" && !ports[to] {
							t.Errorf("service %s leads to %q, which is not there", object.Name, to)
						}
					}
				case *appsv1.Deployment:
					checkRestricted(t, object)
					if object.Name == "mail" {
						checkConfig(t, b.path, object, objects)
						if delay := object.Spec.Template.Spec.Containers[0].Env[0].Value; delay != c.delay {
							t.Errorf("shutdown.delay is %s, want %s", delay, c.delay)
						}
					}
				}
			}
		})
	}
}

// checkConfig has the program read the configuration as it would in the pod.
func checkConfig(t *testing.T, program string, d *appsv1.Deployment, objects []kruntime.Object) {
	t.Helper()
	root := mountVolumes(t, program, d.Spec.Template.Spec)
	below := strings.NewReplacer("/run/secrets", root+"/run/secrets", "/etc/sluice", root+"/etc/sluice")
	check := exec.Command(program, "check-config", "--strict", root+"/etc/sluice/sluice.yaml")
	writeFile(t, root+"/etc/sluice/sluice.yaml", below.Replace(findConfig(t, objects).Data["sluice.yaml"]))
	for _, v := range d.Spec.Template.Spec.Containers[0].Env {
		if v.ValueFrom != nil && v.ValueFrom.FieldRef.FieldPath == "status.podIP" {
			v.Value = "2001:db8::7"
		}
		check.Env = append(check.Env, v.Name+"="+below.Replace(v.Value))
	}
	if env := strings.Join(check.Env, " "); strings.Contains(env, "SLUICE_CLUSTER__PEERS=") != strings.Contains(env, "SLUICE_CLUSTER__ADVERTISE=2001:db8::7") {
		t.Errorf("a pod with peers has to announce its own address: %s", env)
	}
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// The error for a wrong value says what is wrong with it.
func TestChartExplainsWrongValues(t *testing.T) {
	for _, c := range []struct{ values, change, want string }{
		{one, "image: registry.test/sluice:1, =", "image is missing"},
		{one, "hostname: mx.test, =", "config.hostname is missing"},
		{one, "replicas: 1=replicas: 2", "secret is missing"},
		{one, "replicas: 1=replicas: two", "at '/replicas': got string, want integer"},
		{one, "replicas: 1=replica: 1", "additional properties 'replica' not allowed"},
		{one, "hostname: mx.test=hostname: mx.test, admin: {}", "config.admin comes from the chart"},
		{all, "trustedCIDRs: [10.0.0.0/8]=trustedCIDRs: []", "proxyProtocol.trustedCIDRs is missing"},
		{provider, "secret: r, =", "redis.secret is missing"},
		{provider, "redis_wait: 50ms=redis: x", "config.cluster.redis comes from the value redis"},
		{provider, "held: 7d=key: x", "config.vault.key comes from the value vault"},
		{withModel, `model: "small:4b", =`, "llm.model is missing"},
		{withModel, "http://=", "at '/llm/url'"},
		{withModel, "send: header=send: all", "at '/llm/send'"},
		{withModel, "secret: ai=key: sk-1", "additional properties 'key' not allowed"},
		{withModel, "per_day: 100=key: x", "config.llm.key comes from the value llm"},
		{one, `config: {=llm: {send: header}, config: {llm: {url: "https://ai.test/v1", model: m}, `, "llm.url is missing"},
		{provider, "secret: s3, =", "stores[0].secret is missing"},
		{provider, "secret: s3, =secret_key: x, ", "additional properties 'secret_key' not allowed"},
		{provider, "relay: [{ipBlock: {cidr: 10.0.0.0/24}}]=relay: []", "networkPolicy.relay is missing"},
		{provider, "ipBlock: {cidr: 10.0.0.0/24}=cidr: 10.0.0.0/24", "invalid propertyName 'cidr'"},
		{provider, "trustedCIDRs: [10.0.0.0/24]=trustedCIDRs: []", "relay.proxyProtocol.trustedCIDRs is missing"},
		{one, "replicas: 1=replicas: 1, relay: {enabled: true}", "config.relay.clients is missing"},
		{one, "replicas: 1=replicas: 1, redis: {secret: r}", "secret is missing"},
		{one, "replicas: 1=replicas: 1, vault: {secret: v}", "stores is missing"},
		{one, "mx.test=" + strings.Repeat("x", 1<<20), "put tenants and routes into tenantConfigMaps"},
		{all, "secret: s=secret: s, replicas: 36", "autoscaling.maxReplicas is 10, and must be at least replicas, 36"},
		{all, "autoscaling: {=autoscaling: {cpu: 0, sessions: 0, ", "autoscaling has no target"},
		{all, "secret: s=secret: s, maxSurge: 0", "at '/maxSurge'"},
		{all, "secret: s=secret: s, podDisruptionBudget: {maxUnavailable: half}", "at '/podDisruptionBudget/maxUnavailable'"},
		{all, "secret: s=secret: s, topologySpreadConstraints: [{maxSkew: 2}]", "missing property 'topologyKey'"},
		{provider, "secret: s,=secret: s, podMonitor: {enabled: true},", "networkPolicy.admin is missing"},
		{all, "type: NodePort=type: Nodeport", "at '/service/type': value must be one of 'LoadBalancer', 'NodePort', 'ClusterIP'"},
	} {
		old, new, _ := strings.Cut(c.change, "=")
		values := strings.Replace(c.values, old, new, 1)
		if _, err := render(values); err == nil || values == c.values || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.80s\ngot %v\nwant %s", c.change, err, c.want)
		}
	}
}

// render returns what "helm install mail chart" would create in a namespace that has the live objects.
func render(values string, live ...kruntime.Object) ([]kruntime.Object, error) {
	chart, err := loader.LoadDir("chart")
	if err != nil {
		return nil, err
	}
	return renderChart(chart, nil, values, live...)
}

// renderChart is render for a loaded chart, and a cluster with these capabilities.
func renderChart(chart *chart.Chart, cluster *chartutil.Capabilities, values string, live ...kruntime.Object) ([]kruntime.Object, error) {
	own, err := chartutil.ReadValues([]byte(values))
	if err != nil {
		return nil, err
	}
	merged, err := chartutil.ToRenderValues(chart, own, chartutil.ReleaseOptions{Name: "mail", Namespace: "default"}, cluster)
	if err != nil {
		return nil, err
	}
	files, err := engine.RenderWithClientProvider(chart, merged, namespace(live))
	if err != nil {
		return nil, err
	}
	strict := serializer.NewCodecFactory(scheme.Scheme, serializer.EnableStrict).UniversalDeserializer()
	var objects []kruntime.Object
	for name, text := range files {
		for document := range strings.SplitSeq(text, "\n---\n") {
			if strings.TrimSpace(document) == "" {
				continue
			}
			var into kruntime.Object
			if strings.Contains(document, "apiVersion: monitoring.coreos.com/v1\n") {
				into = &unstructured.Unstructured{}
			}
			object, _, err := strict.Decode([]byte(document), nil, into)
			if err != nil {
				return nil, fmt.Errorf("%s: %w\n%s", name, err, document)
			}
			objects = append(objects, object)
		}
	}
	return objects, nil
}

func TestGracePeriodFollowsShutdown(t *testing.T) {
	for more, want := range map[string]int64{
		`}`:                      90,
		`shutdown: {delay: 0}}`:  80,
		`shutdown: {grace: 5m}}`: 360,
		`shutdown: {grace: 1h2m3s, commit: 0.5m}}`:                                      3788,
		`shutdown: {delay: 1500ms, grace: 1d}}`:                                         86452,
		`shutdown: {grace: "${env:GRACE}"}}`:                                            90,
		`shutdown: {grace: 1s}}, extraEnv: [{name: SLUICE_SHUTDOWN__GRACE, value: 2m}]`: 180,
	} {
		objects, err := render(`{image: i, replicas: 1, config: {hostname: mx.test, routes: [{domains: [a.test], mx: true}], ` + more + `}`)
		got := int64(0)
		for _, object := range objects {
			if d, ok := object.(*appsv1.Deployment); ok {
				got = *d.Spec.Template.Spec.TerminationGracePeriodSeconds
			}
		}
		if got != want {
			t.Errorf("%s: %d s, want %d: %v", more, got, want, err)
		}
	}
}

func TestLanguageModelFollowsItsURL(t *testing.T) {
	for values, want := range map[string]string{
		withModel: "llm:\n  key: ${file:/run/secrets/llm/key}\n  model: small:4b\n  per_day: 100\n  send: header\n  url: http://ollama.models.svc:11434/v1\nroutes:",
		strings.Replace(withModel, "http://ollama.models.svc:11434/v1", "", 1): "llm:\n  per_day: 100\nroutes:",
	} {
		objects, err := render(values)
		if err != nil {
			t.Fatal(err)
		}
		for _, object := range objects {
			switch object := object.(type) {
			case *corev1.ConfigMap:
				if got := object.Data["sluice.yaml"]; !strings.Contains(got, want) {
					t.Errorf("%q is not in:\n%s", want, got)
				}
			case *appsv1.Deployment:
				if volumes := object.Spec.Template.Spec.Volumes; (len(volumes) == 2) != (values == withModel) {
					t.Errorf("only a model that is on needs its Secret: %v", volumes)
				}
			}
		}
	}
}
