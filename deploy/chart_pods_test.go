package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kruntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
)

// A namespace has the objects that the chart's lookups find.
type namespace []kruntime.Object

func (n namespace) GetClientFor(apiVersion, kind string) (dynamic.NamespaceableResourceInterface, bool, error) {
	return finder{objects: n, kind: kind}, true, nil
}

// A finder is a client that can only get objects of one kind.
type finder struct {
	dynamic.NamespaceableResourceInterface
	objects namespace
	kind    string
}

func (f finder) Namespace(string) dynamic.ResourceInterface { return f }

func (f finder) Get(_ context.Context, name string, _ metav1.GetOptions, _ ...string) (*unstructured.Unstructured, error) {
	for _, object := range f.objects {
		if reflect.TypeOf(object).Elem().Name() == f.kind && object.(metav1.Object).GetName() == name {
			fields, err := kruntime.DefaultUnstructuredConverter.ToUnstructured(object)
			return &unstructured.Unstructured{Object: fields}, err
		}
	}
	return nil, errors.NewNotFound(schema.GroupResource{Resource: f.kind}, name)
}

// List fails, as the chart must work for a role that may list nothing.
func (f finder) List(context.Context, metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	return nil, errors.NewForbidden(schema.GroupResource{Resource: f.kind}, "", nil)
}

// mountVolumes returns a folder that has the files of the pod's Secrets and of its ConfigMaps with tenants, where the pod has them.
func mountVolumes(t *testing.T, program string, pod corev1.PodSpec) string {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	self := &x509.Certificate{DNSNames: []string{"mx.test"}, NotAfter: time.Now().AddDate(1, 0, 0)}
	signed, err := x509.CreateCertificate(rand.Reader, self, self, public, private)
	if err != nil {
		t.Fatal(err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}))
	pair := map[string]string{"tls.crt": certificate, "tls.key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))}
	vaultKey := func() string {
		out, err := exec.Command(program, "vault", "key").Output()
		if err != nil {
			t.Fatal(err)
		}
		return string(out)
	}
	secrets := map[string]map[string]string{
		"s": {"cluster": strings.Repeat("s", 32), "next": strings.Repeat("n", 32), "console": strings.Repeat("c", 32)},
		"t": pair, "out": pair, "ca": {"ca.crt": certificate}, "r": {"url": "rediss://redis.test:6379"},
		"s3": {"access_key": "name", "secret_key": "key"}, "passwords": {"office": strings.Repeat("p", 32)},
		"v": {"new": vaultKey(), "old": vaultKey()}, "ai": {"key": "sk-1\n"},
	}
	root := t.TempDir()
	for _, mount := range pod.Containers[0].VolumeMounts {
		i := slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })
		if i < 0 {
			t.Fatalf("there is no volume %s", mount.Name)
		}
		folder, volume := filepath.Join(root, mount.MountPath), pod.Volumes[i]
		if m := volume.ConfigMap; m != nil && strings.HasPrefix(volume.Name, "tenants-") {
			writeFile(t, folder+"/tenants.yaml", fmt.Sprintf("tenants: [{name: %s, domains: [%[1]s.test]}]\nroutes: [{domains: [%[1]s.test], mx: true}]\n", m.Name))
		}
		if s := volume.Secret; s != nil {
			if *s.DefaultMode != 0o440 {
				t.Errorf("the files of %s have mode %o", volume.Name, *s.DefaultMode)
			}
			for key, value := range secrets[s.SecretName] {
				if s.Items == nil || slices.Contains(s.Items, corev1.KeyToPath{Key: key, Path: key}) {
					writeFile(t, filepath.Join(folder, key), value)
				}
			}
		}
	}
	return root
}

// checkRestricted checks what the Pod Security Standard "restricted" wants to be set.
func checkRestricted(t *testing.T, d *appsv1.Deployment) {
	t.Helper()
	pod, own := d.Spec.Template.Spec.SecurityContext, d.Spec.Template.Spec.Containers[0].SecurityContext
	if pod == nil || own == nil || !*pod.RunAsNonRoot || *pod.RunAsUser == 0 || pod.SeccompProfile.Type != corev1.SeccompProfileTypeRuntimeDefault ||
		*own.AllowPrivilegeEscalation || !slices.Contains(own.Capabilities.Drop, "ALL") {
		t.Errorf("%s is not restricted: %v, %v", d.Name, pod, own)
	}
}

// rendered returns the chart's object of this type and name.
func rendered[T metav1.Object](t *testing.T, name, values string, live ...kruntime.Object) T {
	t.Helper()
	objects, err := render(values, live...)
	if err != nil {
		t.Fatal(err)
	}
	return findObject[T](t, name, objects)
}

func findObject[T metav1.Object](t *testing.T, name string, objects []kruntime.Object) (none T) {
	t.Helper()
	for _, object := range objects {
		if found, ok := object.(T); ok && found.GetName() == name {
			return found
		}
	}
	t.Fatalf("no %T %s", none, name)
	return none
}

func TestChartGivesPodsSecretAndPeers(t *testing.T) {
	single := "{secret: s, " + one[1:]
	with := func(values, cluster string) string {
		return strings.Replace(values, "config: {", "config: {cluster: "+cluster+", ", 1)
	}
	secret := func(key string) namespace {
		return namespace{&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "s"}, Data: map[string][]byte{key: {1}}}}
	}
	for _, c := range []struct {
		name, values string
		live         namespace
		want         string
	}{
		{"several", several, nil, "SECRET_FILE PEERS ADVERTISE"},
		{"one without a secret", one, nil, ""},
		{"one", single, secret("cluster"), "SECRET_FILE PEERS ADVERTISE"},
		{"one, rendered offline", single, nil, "SECRET_FILE PEERS ADVERTISE"},
		{"one whose Secret is for other keys", single, secret("password"), ""},
		{"one with its own peers", with(single, "{peers: [far.test]}"), nil, "SECRET_FILE"},
		{"a list of secrets", twoSecrets, nil, "PEERS ADVERTISE"},
		{"Redis", provider, nil, "SECRET_FILE"},
		{"Redis in config", with(several, "{redis: x}"), nil, "SECRET_FILE PEERS ADVERTISE"},
	} {
		var got []string
		for _, v := range rendered[*appsv1.Deployment](t, "mail", c.values, c.live...).Spec.Template.Spec.Containers[0].Env {
			if key, ok := strings.CutPrefix(v.Name, "SLUICE_CLUSTER__"); ok {
				got = append(got, key)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s", c.name, got, c.want)
		}
	}
}

func TestChartKeepsTheNumberOfPods(t *testing.T) {
	live := func(values string, replicas int32, before ...kruntime.Object) *appsv1.Deployment {
		d := rendered[*appsv1.Deployment](t, "mail", values, before...)
		d.Spec.Replicas = &replicas
		return d
	}
	scaler := &autoscalingv2.HorizontalPodAutoscaler{ObjectMeta: metav1.ObjectMeta{Name: "mail"}}
	for name, c := range map[string]struct {
		live namespace
		want int32 // 0: left to the autoscaler
	}{
		"installed with autoscaling": {nil, 0},
		"upgraded then":              {namespace{live(all, 7), scaler}, 0},
		"autoscaling is turned on":   {namespace{live(several, 5)}, 5},
		"upgraded after that":        {namespace{live(all, 7, live(several, 5)), scaler}, 7},
	} {
		var got int32
		if n := rendered[*appsv1.Deployment](t, "mail", all, c.live...).Spec.Replicas; n != nil {
			got = *n
		}
		if got != c.want {
			t.Errorf("%s: %d replicas, want %d", name, got, c.want)
		}
	}
}

func TestChartPlacesPods(t *testing.T) {
	for name, want := range map[string]string{"mail": "2 [{pull}] high map[pool:mail] 1 mail", "mail-clamd": "2 [{pull}] high map[pool:large] 0 "} {
		d := rendered[*appsv1.Deployment](t, name, provider)
		pod := d.Spec.Template.Spec
		if got := fmt.Sprintf("%d %v %s %v %d %s", *d.Spec.Replicas, pod.ImagePullSecrets, pod.PriorityClassName, pod.NodeSelector, len(pod.Tolerations), pod.ServiceAccountName); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

// Only the port for incoming mail is open to everybody, and one without a list is closed.
func TestChartClosesPorts(t *testing.T) {
	open := map[int32]bool{}
	for _, rule := range rendered[*networkingv1.NetworkPolicy](t, "mail", provider).Spec.Ingress {
		for _, port := range rule.Ports {
			open[port.Port.IntVal] = len(rule.From) == 0
		}
	}
	if got, want := fmt.Sprint(open), "map[2525:true 2526:false 7946:false 7947:false 8026:false]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Modules may take 40 s to start. The liveness probe would end the pod after 30 s.
func TestChartWaitsForModules(t *testing.T) {
	values := strings.Replace(one, "hostname:", "modules: [{name: cards, wasm: /modules/cards.wasm}], hostname:", 1)
	probe := rendered[*appsv1.Deployment](t, "mail", values).Spec.Template.Spec.Containers[0].StartupProbe
	if probe == nil || probe.PeriodSeconds*probe.FailureThreshold < 60 {
		t.Errorf("startup probe: %v", probe)
	}
}
