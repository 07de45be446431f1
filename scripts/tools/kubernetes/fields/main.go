// Command fields prints the table with which Lattice shows Kubernetes' objects. It reads the Go types, because the
// protobuf definitions do not say which fields the API renames, inlines or omits.
package main

import (
	"fmt"
	"log"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/client-go/kubernetes/scheme"
)

const legend = `#
# A line names a message and its fields, each as number:name:type. A field without a name is inlined. A type in lower
# case is a scalar, and a message without an API version has that of its line. [] marks a list and {} a map.
# The suffix ? omits a zero value, and the suffix ! shows an absent field as null.`

// scalars names the structs that have their own JSON encoding.
var scalars = map[string]string{
	"v1.Time":              "time",
	"v1.MicroTime":         "microtime",
	"v1.FieldsV1":          "json",
	"runtime.RawExtension": "json",
	"resource.Quantity":    "quantity",
	"intstr.IntOrString":   "intorstring",
}

type table struct {
	versions map[string]string // The API version of each Go package.
	lines    map[string]string // The fields of each message.
}

func main() {
	t := table{
		versions: map[string]string{"k8s.io/apimachinery/pkg/apis/meta/v1": "meta/v1"},
		lines:    map[string]string{},
	}
	var kinds []reflect.Type
	for name, kind := range scheme.Scheme.AllKnownTypes() {
		if _, isObject := kind.FieldByName("ObjectMeta"); isObject {
			t.versions[kind.PkgPath()] = name.GroupVersion().String()
			kinds = append(kinds, kind)
		}
	}
	for _, kind := range kinds {
		t.addMessage(kind)
	}
	fmt.Println(legend)
	for _, name := range slices.Sorted(maps.Keys(t.lines)) {
		fmt.Println(name + t.lines[name])
	}
}

// addMessage adds a struct and all that it refers to, and returns its full name.
func (t table) addMessage(message reflect.Type) string {
	version, known := t.versions[message.PkgPath()]
	if _, custom := reflect.PointerTo(message).MethodByName("MarshalJSON"); custom || !known {
		log.Fatalf("the type %v has its own encoding or no API version. Add it to the scalars.", message)
	}
	name := version + "." + message.Name()
	if _, added := t.lines[name]; added {
		return name
	}
	t.lines[name] = ""
	for field := range message.Fields() {
		if field.Name == "TypeMeta" {
			continue
		}
		wire := strings.Split(field.Tag.Get("protobuf"), ",")
		if len(wire) < 2 {
			log.Fatalf("the field %s.%s has no protobuf number", name, field.Name)
		}
		json := strings.Split(field.Tag.Get("json"), ",")
		if json[0] == "" && !field.Anonymous {
			json[0] = field.Name
		}
		kind := t.typeOf(field.Type, version) + suffix(field.Type, json[1:])
		t.lines[name] += fmt.Sprintf(" %s:%s:%s", wire[1], json[0], kind)
	}
	return name
}

func (t table) typeOf(value reflect.Type, version string) string {
	if scalar, found := scalars[value.String()]; found {
		return scalar
	}
	switch value.Kind() {
	case reflect.String, reflect.Bool:
		return value.Kind().String()
	case reflect.Int32, reflect.Int64:
		return "int"
	case reflect.Pointer:
		return t.typeOf(value.Elem(), version)
	case reflect.Map:
		return "{}" + t.typeOf(value.Elem(), version)
	case reflect.Struct:
		return strings.TrimPrefix(t.addMessage(value), version+".")
	case reflect.Slice:
		if value.Elem().Kind() == reflect.Uint8 {
			return "bytes"
		}
		// A named list of strings is wrapped in a message.
		if _, wrapped := value.MethodByName("Marshal"); wrapped && value.Elem().Kind() == reflect.String {
			return "strings"
		}
		return "[]" + t.typeOf(value.Elem(), version)
	}
	log.Fatalf("the table cannot express the type %v", value)
	return ""
}

// suffix follows the rules of encoding/json for empty values.
func suffix(value reflect.Type, options []string) string {
	kind := value.Kind()
	omitsZero := slices.Contains(options, "omitzero")
	omits := omitsZero || (slices.Contains(options, "omitempty") && kind != reflect.Struct)
	switch {
	case omits && kind != reflect.Pointer:
		return "?"
	case !omits && (kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map):
		return "!"
	}
	return ""
}
