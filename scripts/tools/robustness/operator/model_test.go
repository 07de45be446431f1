package operator

import (
	"errors"
	"testing"
)

func TestADifferenceNamesThePromiseThatItBreaks(t *testing.T) {
	m := newModel()
	former := m.add("acme", first)
	m.remove(former)
	acme := m.add("acme", first)
	acme.content["a"] = acme.owner

	for promise, found := range map[string]map[string]string{
		"":        {"a": acme.owner},
		kept:      {},
		private:   {"a": former.owner},
		untouched: {"a": acme.owner, "b": byCopy},
	} {
		var broken string
		if breach, is := errors.AsType[*Breach](acme.has(found)); is {
			broken = breach.Promise
		}
		if broken != promise {
			t.Errorf("%v breaks %q instead of %q", found, broken, promise)
		}
	}
}
