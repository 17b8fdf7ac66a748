package untrusted

import (
	"encoding/json"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"
)

type sample struct {
	Size resource.Quantity
	ID   string
}

func TestOnlySlowQuantitiesAreRefused(t *testing.T) {
	for text, refused := range map[string]bool{
		`{"size": "1e-999999999"}`: true, `{"size": " +.5E+999999999 "}`: true, `{"size": 1e-999999999}`: true, `{"size": "e-99999999"}`: true,
		`{"size": "1` + strings.Repeat("0", 140_000) + `"}`: true, `{"id": "` + strings.Repeat("0", 100) + `"}`: false,
		`{"size": "1e9"}`: false, `{"size": "8Gi", "id": "12e3456"}`: false, `{"id": "\u00e12345"}`: false,
	} {
		if _, err := Decode[sample]([]byte(text)); (err != nil) != refused {
			t.Errorf("%.50s: %v", text, err)
		}
	}
}

func FuzzTextStaysAsItIs(f *testing.F) {
	for _, seed := range []string{"12e3456", "1e-99999", "0e4c1f2a-1e23-4567-8e901234", "\x1e12345"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, id string) {
		text, _ := json.Marshal(sample{ID: id})
		var want sample
		_ = json.Unmarshal(text, &want)
		if got, err := Decode[sample](text); err != nil || got.ID != want.ID {
			t.Errorf("%s: %q, %v", text, got.ID, err)
		}
	})
}
