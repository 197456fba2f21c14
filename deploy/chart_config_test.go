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
		// Post-renderers miss a hook, and Helm 3 cannot roll back to an object with a resource policy.
		checkPrinted(t, "map[argocd.argoproj.io/sync-options:PruneLast=true]", m.Annotations)
		if len(m.Name) == len("mail-config-0123456789ab") {
			t.Errorf("a hook of chart 1.9.0 can have the name %s", m.Name)
		}
	}
	checkPrinted(t, "3", len(names))
}

func TestChartKeepsThePreviousConfiguration(t *testing.T) {
	fresh := renderFor(t, several, "", "v1.34.0")
	earlier := findConfig(t, renderFor(t, one, "", "v1.34.0")).Name
	const text = "# as a post-renderer has left it\n---\nhostname: old.test\n"
	owned := map[string]string{"meta.helm.sh/release-name": "mail"}
	for what, c := range map[string]struct {
		name, text  string
		annotations map[string]string
		isKept      bool
	}{
		"of this chart":          {earlier, text, owned, true},
		"of chart 1.8.0":         {"mail", text, owned, true},
		"a hook of chart 1.9.0":  {"mail-config-0123456789ab", text, map[string]string{"helm.sh/hook": "pre-upgrade"}, false},
		"unchanged":              {findConfig(t, fresh).Name, text, owned, false},
		"not Helm's":             {"mail", text, nil, false},
		"a post-renderer's own":  {"mail-generated", text, owned, false},
		"too large to fit twice": {earlier, strings.Repeat("x", 512<<10+1), owned, false},
		"deleted":                {earlier, "", nil, false},
	} {
		t.Run(what, func(t *testing.T) {
			d := findObject[*appsv1.Deployment](t, "mail", fresh).DeepCopy()
			d.Spec.Template.Spec.Volumes[0].ConfigMap.Name = c.name
			meta := metav1.ObjectMeta{Name: c.name, Annotations: c.annotations, Labels: map[string]string{"app.kubernetes.io/component": "proxy", "team": "a"}}
			previous := &corev1.ConfigMap{ObjectMeta: meta, Data: map[string]string{"sluice.yaml": c.text}, Immutable: new(true)}
			live := namespace{d}
			if c.text != "" {
				live = append(live, previous)
			}
			objects, err := render(several, live...)
			if err != nil || len(objects) > len(fresh) != c.isKept {
				t.Fatalf("%d objects, and %d at an installation: %v", len(objects), len(fresh), err)
			}
			if c.isKept {
				previous.Labels["app.kubernetes.io/component"] = "previous-config"
				checkPrinted(t, previous.String(), findObject[*corev1.ConfigMap](t, c.name, objects))
			}
		})
	}
}
