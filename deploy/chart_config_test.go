package main

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kruntime "k8s.io/apimachinery/pkg/runtime"
)

// findConfig returns the ConfigMap that the pods mount for sluice.yaml.
func findConfig(t *testing.T, objects []kruntime.Object) *corev1.ConfigMap {
	t.Helper()
	pod := findObject[*appsv1.Deployment](t, "mail", objects).Spec.Template.Spec
	return findObject[*corev1.ConfigMap](t, pod.Volumes[0].ConfigMap.Name, objects)
}

func TestChartGivesEachConfigurationItsOwnConfigMap(t *testing.T) {
	names := map[string]bool{}
	for _, more := range []string{"", "", "shadwo: true, ", "large: " + strings.Repeat("x", 900<<10) + ", "} {
		objects, err := render(strings.Replace(several, "config: {", "config: {"+more, 1))
		if err != nil {
			t.Fatal(err)
		}
		m := findConfig(t, objects)
		names[m.Name] = true
		checkPrinted(t, "pre-install,pre-upgrade,pre-rollback", m.Annotations["helm.sh/hook"])
	}
	checkPrinted(t, "3", len(names))
}

func TestChartKeepsEarlierConfigurationsWhileTheyAreUsed(t *testing.T) {
	fresh, err := render(several)
	if err != nil {
		t.Fatal(err)
	}
	current := findConfig(t, fresh)
	const earlier, text = "mail-config-0123456789ab", "hostname: old.test\n"
	for _, c := range []struct {
		name, mounted string
		pods          int32
		want          string // the text that is kept, or the hook that deletes it
	}{
		{"mail", "mail", 2, text},
		{"mail", "mail", 0, ""},
		{earlier, earlier, 2, ""},
		{earlier, earlier, 0, ""},
		{earlier, "other", 2, "post-upgrade"},
		{current.Name, "other", 2, ""},
		{"e" + earlier, "other", 2, ""},
	} {
		set := &appsv1.ReplicaSet{Spec: appsv1.ReplicaSetSpec{Replicas: &c.pods}}
		source := &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: c.mounted}}
		set.Spec.Template.Spec.Volumes = []corev1.Volume{{VolumeSource: corev1.VolumeSource{ConfigMap: source}}, {Name: "secret"}}
		live := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: c.name}, Data: map[string]string{"sluice.yaml": text}}
		objects, err := render(several, set, live, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "empty"}})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, object := range objects {
			if m, ok := object.(*corev1.ConfigMap); ok && m.Data["sluice.yaml"] != current.Data["sluice.yaml"] {
				got += m.Data["sluice.yaml"] + m.Annotations["helm.sh/hook"]
			}
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
