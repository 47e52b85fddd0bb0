// Command api-types generates objects of the types of k8s.io/api, and reads encoded ones as kube-apiserver does.
package main

import (
	"math/rand"
	"reflect"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer/json"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"

	"keelson.test/conformance/internal/jsonlines"
)

// A request has either an encoded object to read, or describes one to generate.
type request struct {
	Encoded    []byte
	APIVersion string
	Kind       string
	Seed       int64
	Density    float64
}

type response struct {
	JSON     []byte `json:"json"`
	Protobuf []byte `json:"protobuf"`
	Error    string `json:"error,omitempty"`
}

var (
	asJSON     = json.NewSerializerWithOptions(json.DefaultMetaFactory, scheme.Scheme, scheme.Scheme, json.SerializerOptions{})
	asProtobuf = protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)
)

func main() {
	jsonlines.Serve(func(r request) (response, error) {
		if r.Encoded == nil {
			return generate(r)
		}
		object, err := store(r.Encoded)
		if err != nil {
			return response{Error: err.Error()}, nil
		}
		return encode(object)
	})
}

func generate(r request) (response, error) {
	kind := schema.FromAPIVersionAndKind(r.APIVersion, r.Kind)
	object, err := scheme.Scheme.New(kind)
	if err != nil {
		return response{}, err
	}
	filler{rand.New(rand.NewSource(r.Seed)), r.Density}.fill(reflect.ValueOf(object).Elem(), nil)
	object.GetObjectKind().SetGroupVersionKind(kind)
	return encode(object)
}

// store returns an object as kube-apiserver reads it back from its store, which has it in protobuf.
func store(encoded []byte) (runtime.Object, error) {
	decoder := scheme.Codecs.UniversalDeserializer()
	object, err := runtime.Decode(decoder, encoded)
	if err != nil {
		return nil, err
	}
	stored, err := runtime.Encode(asProtobuf, object)
	if err != nil {
		return nil, err
	}
	return runtime.Decode(decoder, stored)
}

func encode(object runtime.Object) (r response, err error) {
	if r.JSON, err = runtime.Encode(asJSON, object); err == nil {
		r.Protobuf, err = runtime.Encode(asProtobuf, object)
	}
	return r, err
}
