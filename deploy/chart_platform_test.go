package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kruntime "k8s.io/apimachinery/pkg/runtime"
)

// platform has the values with which a platform team fits the chart to its cluster, and makes every kind of object.
const platform = `{image: "registry.test:5000/sluice:1.2@sha256:00", secret: s, tlsSecret: t, extraSecrets: [passwords], serviceAccount: {create: true},
	commonLabels: {team: mail}, podLabels: {app: other, app.kubernetes.io/name: own}, maxSurge: 4, podDisruptionBudget: {maxUnavailable: 25%},
	topologySpreadConstraints: [{topologyKey: rack, maxSkew: 2, whenUnsatisfiable: DoNotSchedule}, {topologyKey: room, labelSelector: {matchLabels: {team: mail}}}],
	service: {ipFamilyPolicy: PreferDualStack, loadBalancerClass: a.test/b, loadBalancerIP: 192.0.2.1, loadBalancerSourceRanges: ["::/0"], nodePort: 30025},
	relay: {enabled: true, service: {type: NodePort, ipFamilies: [IPv6], loadBalancerClass: a.test/b, nodePort: 30026}},
	autoscaling: {enabled: true}, clamd: {enabled: true, resources: {requests: {cpu: 1}}},
	networkPolicy: {enabled: true, relay: [{podSelector: {}}], admin: [{podSelector: {}}]},
	podMonitor: {enabled: true, interval: 15s, labels: {release: a}}, prometheusRule: {enabled: true, labels: {release: b}},
	config: {hostname: mx.test, routes: [{domains: [a.test], mx: true}], relay: {clients: [{name: office, password: "${file:/run/secrets/extra/passwords/office}"}]}}}`

// renderFor renders the values, after some more, for a cluster with a version and further APIs.
func renderFor(t *testing.T, values, more, version string, apis ...string) []kruntime.Object {
	t.Helper()
	chart, err := loader.LoadDir("chart")
	if err != nil {
		t.Fatal(err)
	}
	objects, err := renderChart(chart, &chartutil.Capabilities{KubeVersion: chartutil.KubeVersion{Version: version}, APIVersions: apis}, "{"+more+values[1:])
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

func checkPrinted(t *testing.T, want string, got ...any) {
	t.Helper()
	if text := strings.TrimSpace(fmt.Sprintln(got...)); text != want {
		t.Errorf("\n got %s\nwant %s", text, want)
	}
}

// All objects are found by their labels. Selectors have "app" alone, as Kubernetes refuses to change them.
func TestChartLabelsObjects(t *testing.T) {
	objects := renderFor(t, platform, "", "v1.34.0")
	for _, object := range objects {
		meta := object.(metav1.Object)
		l, want := meta.GetLabels(), "sluice mail mail proxy 1.2"
		if strings.HasSuffix(meta.GetName(), "-clamd") {
			want = "sluice mail mail clamd"
		}
		checkPrinted(t, want, l["app.kubernetes.io/name"], l["app.kubernetes.io/instance"], l["team"], l["app.kubernetes.io/component"], l["app.kubernetes.io/version"])
		if d, ok := object.(*appsv1.Deployment); ok {
			l := d.Spec.Template.Labels
			checkPrinted(t, fmt.Sprintf("map[app:%s] %[1]s mail mail", d.Name), d.Spec.Selector.MatchLabels, l["app"], l["app.kubernetes.io/instance"], l["team"])
		}
	}
	checkPrinted(t, "own", findObject[*appsv1.Deployment](t, "mail", objects).Spec.Template.Labels["app.kubernetes.io/name"])
}

// A Service gets only fields that its type may have, and its pods listen on each of its address families.
func TestChartExposesMail(t *testing.T) {
	describe := func(objects []kruntime.Object, name string) string {
		s := findObject[*corev1.Service](t, name, objects).Spec
		fields, _ := kruntime.DefaultUnstructuredConverter.ToUnstructured(&s)
		delete(fields, "ports")
		delete(fields, "selector")
		return fmt.Sprint(fields, s.Ports[0].NodePort)
	}
	objects := renderFor(t, platform, "", "v1.34.0")
	checkPrinted(t, "map[externalTrafficPolicy:Local ipFamilyPolicy:PreferDualStack loadBalancerClass:a.test/b loadBalancerIP:192.0.2.1 loadBalancerSourceRanges:[::/0] type:LoadBalancer] 30025",
		describe(objects, "mail"))
	checkPrinted(t, "map[externalTrafficPolicy:Local ipFamilies:[IPv6] type:NodePort] 30026", describe(objects, "mail-relay"))
	config := findConfig(t, objects).Data["sluice.yaml"]
	checkPrinted(t, "true true", strings.Contains(config, `":2525"`), strings.Contains(config, `":2526"`))

	objects = renderFor(t, several, "service: {type: ClusterIP, nodePort: 30025, loadBalancerClass: a.test/b}, ", "v1.34.0")
	checkPrinted(t, "map[type:ClusterIP] 0", describe(objects, "mail"))
	checkPrinted(t, "true", strings.Contains(findConfig(t, objects).Data["sluice.yaml"], "0.0.0.0:2525"))
	checkPrinted(t, "admin", findObject[*corev1.Service](t, "mail-pods", objects).Spec.Ports[3].TargetPort.StrVal)
}

// describeSpread returns the surge, the disruption budget, and what keeps Sluice's pods apart.
func describeSpread(t *testing.T, objects []kruntime.Object) string {
	d := findObject[*appsv1.Deployment](t, "mail", objects).Spec
	text := fmt.Sprint(d.Strategy.RollingUpdate.MaxSurge, findObject[*policyv1.PodDisruptionBudget](t, "mail", objects).Spec.MaxUnavailable)
	for _, c := range d.Template.Spec.TopologySpreadConstraints {
		text += fmt.Sprintf("; %s %d %s %v %v", c.TopologyKey, c.MaxSkew, c.WhenUnsatisfiable, c.LabelSelector.MatchLabels, c.MatchLabelKeys)
	}
	if a := d.Template.Spec.Affinity; a != nil {
		for _, p := range a.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution {
			text += fmt.Sprintf("; apart %s %v %v", p.PodAffinityTerm.TopologyKey, p.PodAffinityTerm.LabelSelector.MatchLabels, p.PodAffinityTerm.MatchLabelKeys)
		}
	}
	return text
}

const (
	defaultSpread = "10% 10%; kubernetes.io/hostname 1 ScheduleAnyway map[app:mail] [pod-template-hash]; topology.kubernetes.io/zone 1 ScheduleAnyway map[app:mail] [pod-template-hash]"
	defaultApart  = "; apart kubernetes.io/hostname map[app:mail] "
)

func TestChartSpreadsPods(t *testing.T) {
	for _, c := range []struct{ values, more, version, want string }{
		{several, "", "v1.31.0-eks-1", defaultSpread + defaultApart + "[pod-template-hash]"},
		{several, "affinity: {nodeAffinity: {}}, ", "v1.30.9", defaultSpread + defaultApart + "[]"},
		{several, "affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 9, podAffinityTerm: {topologyKey: rack, labelSelector: {}}}]}}, ",
			"v1.34.0", defaultSpread + "; apart rack map[] []" + defaultApart + "[pod-template-hash]"},
		{platform, "", "v1.34.0", "4 25%; rack 2 DoNotSchedule map[app:mail] [pod-template-hash]; room 1 ScheduleAnyway map[team:mail] []"},
	} {
		checkPrinted(t, c.want, describeSpread(t, renderFor(t, c.values, c.more, c.version)))
	}
	clamd := rendered[*appsv1.Deployment](t, "mail-clamd", platform).Spec.Template.Spec
	own := clamd.Containers[0].Resources
	checkPrinted(t, "map[app:mail-clamd] 1 4Gi", clamd.TopologySpreadConstraints[0].LabelSelector.MatchLabels, own.Requests.Cpu(), own.Limits.Memory())
}

func describeTargets(t *testing.T, objects []kruntime.Object) (targets []string) {
	for _, m := range findObject[*autoscalingv2.HorizontalPodAutoscaler](t, "mail", objects).Spec.Metrics {
		if m.Pods != nil {
			targets = append(targets, fmt.Sprint("sessions ", m.Pods.Target.AverageValue.Value()))
		} else {
			targets = append(targets, fmt.Sprint(m.Resource.Name, " ", *m.Resource.Target.AverageUtilization))
		}
	}
	return targets
}

// By default the autoscaler has the targets that the cluster can measure.
func TestChartScalesPods(t *testing.T) {
	const adapter = "custom.metrics.k8s.io/v1beta1"
	for _, c := range []struct{ more, api, want string }{
		{"autoscaling: {enabled: true}, ", "", "[cpu 80]"},
		{"autoscaling: {enabled: true}, ", adapter, "[sessions 10000 cpu 80]"},
		{"autoscaling: {enabled: true, cpu: 150, sessions: 0}, ", adapter, "[cpu 150]"},
		{"autoscaling: {enabled: true, cpu: 0, sessions: 500}, ", "", "[sessions 500]"},
		{"autoscaling: {enabled: true}, resources: {requests: null}, ", "", "[sessions 10000]"},
	} {
		checkPrinted(t, c.want, describeTargets(t, renderFor(t, several, c.more, "v1.34.0", c.api)))
	}
}

// The PrometheusRule has all alerts. With the PodMonitor, each asks only for the release's own pods.
func TestChartMonitorsPods(t *testing.T) {
	file, err := os.ReadFile("alerts/sluice.yaml")
	if err != nil {
		t.Fatal(err)
	}
	alerts, series := strings.Count(string(file), "- alert:"), strings.Count(string(file), "sluice_")
	series += strings.Count(string(file), "ALERTS{") + strings.Count(string(file), " up == ")
	describe := func(objects []kruntime.Object) map[string]string {
		kinds := map[string]string{}
		for _, object := range objects {
			if u, ok := object.(*unstructured.Unstructured); ok {
				kinds[u.GetKind()] = fmt.Sprint(u.GetLabels()["release"], " ", u.Object["spec"])
			}
		}
		return kinds
	}
	objects := renderFor(t, platform, "", "v1.34.0")
	kinds := describe(objects)
	checkPrinted(t, "a map[podMetricsEndpoints:[map[interval:15s path:/metrics port:admin]] selector:map[matchLabels:map[app:mail]]]", kinds["PodMonitor"])
	rule := kinds["PrometheusRule"]
	checkPrinted(t, fmt.Sprint("b ", alerts, series, 1, 0), rule[:1], strings.Count(rule, "job:default/mail namespace:default"), strings.Count(rule, `{job="default/mail"`),
		strings.Count(rule, `sluice_messages_total{job="default/mail",verdict="rejected"}[1h] offset`), strings.Count(rule, ",}"))
	checkPrinted(t, "", findObject[*appsv1.Deployment](t, "mail", objects).Spec.Template.Annotations["prometheus.io/scrape"])

	objects = renderFor(t, several, "prometheusRule: {enabled: true}, ", "v1.34.0")
	kinds = describe(objects)
	checkPrinted(t, fmt.Sprint(1, alerts, 0), len(kinds), strings.Count(kinds["PrometheusRule"], "alert:"), strings.Count(strings.ReplaceAll(kinds["PrometheusRule"], "on (job)", ""), "job"))
	checkPrinted(t, "true", findObject[*appsv1.Deployment](t, "mail", objects).Spec.Template.Annotations["prometheus.io/scrape"])
}

// "helm upgrade --reuse-values" renders with the defaults of the chart that is installed.
func TestChartTakesReleasedDefaults(t *testing.T) {
	chart, err := loader.LoadDir("chart")
	if err != nil {
		t.Fatal(err)
	}
	if chart.Values, err = chartutil.ReadValuesFile("testdata/values-1.1.0.yaml"); err != nil {
		t.Fatal(err)
	}
	objects, err := renderChart(chart, &chartutil.Capabilities{KubeVersion: chartutil.KubeVersion{Version: "v1.34.0"}}, all)
	if err != nil {
		t.Fatal(err)
	}
	checkPrinted(t, "[sessions 10000 cpu 80]", describeTargets(t, objects))
	checkPrinted(t, defaultSpread+defaultApart+"[pod-template-hash]", describeSpread(t, objects))
	checkPrinted(t, "4Gi", findObject[*appsv1.Deployment](t, "mail-clamd", objects).Spec.Template.Spec.Containers[0].Resources.Limits.Memory())
}

// A site that names the former image keeps that image's user.
func TestChartRunsClamdAsTheUserOfItsImage(t *testing.T) {
	for values, want := range map[string]string{"": "1000", ", image: clamav/clamav:1.4": "100", ", user: 7": "7"} {
		values = strings.Replace(platform, "clamd: {enabled: true", "clamd: {enabled: true"+values, 1)
		checkPrinted(t, want, *rendered[*appsv1.Deployment](t, "mail-clamd", values).Spec.Template.Spec.SecurityContext.RunAsUser)
	}
}

// The folder in which clamd keeps each message is in memory, in the chart and by the guide. AppArmor allows only /tmp.
func TestClamdsFolderIsInMemory(t *testing.T) {
	for file, want := range map[string]string{"clamd/clamd.conf": "\nTemporaryDirectory /tmp\n", "../docs/scanners.md": " TemporaryFileSystem=/tmp:"} {
		if !strings.Contains(string(must(os.ReadFile(file))), want) {
			t.Errorf("%s lacks %q", file, want)
		}
	}
	pod := rendered[*appsv1.Deployment](t, "mail-clamd", platform).Spec.Template.Spec
	var folders []string
	for _, v := range pod.Volumes {
		for _, m := range pod.Containers[0].VolumeMounts {
			if m.Name == v.Name && v.EmptyDir != nil && v.EmptyDir.Medium == "Memory" {
				folders = append(folders, m.MountPath)
			}
		}
	}
	checkPrinted(t, "[/tmp /run/clamav-scan]", folders)
}
