package main

import (
	"math"
	"math/rand"
	"reflect"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
)

var (
	texts = []string{"", "a", "b", "0", "10", "null", " ", "__proto__", "constructor", "toJSON", `"\/`, "<&>", "\x00\n\x7f",
		"é", "\u2028", "\ufeffa", "\uffff", "😀", "a\xffb", strings.Repeat("x", 130)}
	integers = []int64{0, 1, -1, 127, 128, math.MaxInt32, math.MinInt32, 1 << 32, 1<<53 - 1, 1<<53 + 1, -(1<<53 + 1),
		math.MaxInt64, math.MinInt64}
	seconds   = []int64{0, 1, -1, 1798761600, math.MaxInt32 + 1, 253402300799, -62135596799, -62135596800, -62167219200}
	nanos     = []int64{0, 1, 1000, 120000000, 999999999}
	objects   = []string{`{}`, `{"b":[1.5,null,{}],"a":"<\u00e9>"}`, `{"n":9223372036854775807,"__proto__":{"a":[]}}`}
	fieldSets = []string{`{}`, `{"f:b":{".":{},"k:{\"name\":\"<é>\"}":{}},"f:a":{}}`}
	formats   = []resource.Format{resource.DecimalSI, resource.BinarySI, resource.DecimalExponent}
)

// A filler prefers the values at the edges of each type. It sets a field with the probability density.
type filler struct {
	*rand.Rand
	density float64
}

func pick[T any](f filler, values []T) T { return values[f.Intn(len(values))] }

// fill sets a value that is inside structs of the outer types.
func (f filler) fill(value reflect.Value, outer []reflect.Type) {
	if special := f.special(value.Interface()); special != nil {
		value.Set(reflect.ValueOf(special))
		return
	}
	element := func(of reflect.Type) reflect.Value {
		result := reflect.New(of).Elem()
		f.fill(result, outer)
		return result
	}
	switch of := value.Type(); of.Kind() {
	case reflect.String:
		value.SetString(pick(f, texts))
	case reflect.Bool:
		value.SetBool(f.Intn(2) == 0)
	case reflect.Int32, reflect.Int64:
		value.SetInt(pick(f, integers))
	case reflect.Pointer:
		value.Set(element(of.Elem()).Addr())
	case reflect.Slice:
		value.Set(reflect.MakeSlice(of, 0, 0))
		for range f.length() {
			value.Set(reflect.Append(value, element(of.Elem())))
		}
	case reflect.Map:
		value.Set(reflect.MakeMap(of))
		for range f.length() {
			value.SetMapIndex(element(of.Key()), element(of.Elem()))
		}
	case reflect.Struct:
		if slices.Contains(outer, of) {
			return
		}
		for i := range of.NumField() {
			if f.Float64() < f.density {
				f.fill(value.Field(i), append(outer, of))
			}
		}
	default:
		panic("cannot fill " + of.String())
	}
}

func (f filler) length() int {
	if f.density == 1 {
		return 1
	}
	return f.Intn(3)
}

// special returns a value for a type that has its own encoding, and nil for other types.
func (f filler) special(zero any) any {
	switch zero.(type) {
	case meta.TypeMeta:
		return zero // Protobuf has it only in the envelope.
	case []byte:
		return []byte(pick(f, texts))
	case meta.Time:
		return meta.Unix(pick(f, seconds), pick(f, nanos))
	case meta.MicroTime:
		return meta.NewMicroTime(time.Unix(pick(f, seconds), pick(f, nanos)))
	case meta.FieldsV1:
		return *meta.NewFieldsV1(pick(f, fieldSets))
	case runtime.RawExtension:
		return runtime.RawExtension{Raw: []byte(pick(f, objects))}
	case intstr.IntOrString:
		return pick(f, []intstr.IntOrString{intstr.FromInt32(int32(pick(f, integers))), intstr.FromString(pick(f, texts))})
	case resource.Quantity:
		quantity := resource.NewScaledQuantity(pick(f, integers), pick(f, []resource.Scale{-9, -3, -1, 0, 0, 2, 18, 22}))
		quantity.Format = pick(f, formats)
		return *quantity
	}
	return nil
}
