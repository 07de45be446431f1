// Package message reads and sends the protobuf messages of proto/src/main/proto/lattice, for which
// there is no generated Go code.
package message

import (
	"context"
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// Message is a decoded message. An absent field has its zero value.
type Message struct {
	numbers map[protowire.Number]uint64
	strings map[protowire.Number][][]byte
}

// Decode splits a message into its fields.
func Decode(encoded []byte) (Message, error) {
	m := Message{map[protowire.Number]uint64{}, map[protowire.Number][][]byte{}}
	for len(encoded) > 0 {
		field, kind, size := protowire.ConsumeField(encoded)
		if size < 0 {
			return m, protowire.ParseError(size)
		}
		value := encoded[protowire.SizeTag(field):size]
		switch kind {
		case protowire.VarintType:
			m.numbers[field], _ = protowire.ConsumeVarint(value)
		case protowire.Fixed64Type:
			m.numbers[field], _ = protowire.ConsumeFixed64(value)
		case protowire.BytesType:
			content, _ := protowire.ConsumeBytes(value)
			m.strings[field] = append(m.strings[field], content)
		}
		encoded = encoded[size:]
	}
	return m, nil
}

// Number returns an integer, a boolean or an enum.
func (m Message) Number(field protowire.Number) int64 { return int64(m.numbers[field]) }

// Has reports whether a string or a nested message is present.
func (m Message) Has(field protowire.Number) bool { return len(m.strings[field]) > 0 }

// Repeated returns all strings or nested messages of a field.
func (m Message) Repeated(field protowire.Number) [][]byte { return m.strings[field] }

// Messages decodes all nested messages of a field.
func (m Message) Messages(field protowire.Number) ([]Message, error) {
	var all []Message
	for _, encoded := range m.Repeated(field) {
		nested, err := Decode(encoded)
		if err != nil {
			return nil, err
		}
		all = append(all, nested)
	}
	return all, nil
}

// Bytes returns a string or a nested message.
func (m Message) Bytes(field protowire.Number) []byte {
	if !m.Has(field) {
		return nil
	}
	return m.strings[field][0]
}

// Text returns a string.
func (m Message) Text(field protowire.Number) string { return string(m.Bytes(field)) }

// Texts encodes the values of a string field. A message is the concatenation of its fields.
func Texts(field protowire.Number, values ...string) []byte {
	var encoded []byte
	for _, value := range values {
		encoded = protowire.AppendString(protowire.AppendTag(encoded, field, protowire.BytesType), value)
	}
	return encoded
}

// Integer encodes an integer field.
func Integer(field protowire.Number, value int64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), uint64(value))
}

// Fixed encodes a field of the type fixed64.
func Fixed(field protowire.Number, value uint64) []byte {
	return protowire.AppendFixed64(protowire.AppendTag(nil, field, protowire.Fixed64Type), value)
}

// Flag encodes a boolean field.
func Flag(field protowire.Number, value bool) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), protowire.EncodeBool(value))
}

// CallAdmin calls a method of the service in admin.proto with a request that has these fields.
func CallAdmin(ctx context.Context, client *clientv3.Client, method string, fields ...[]byte) (Message, error) {
	return Call(ctx, client, "/lattice.admin.v1.Admin/"+method, fields...)
}

// Call calls a method by its full name.
func Call(ctx context.Context, client *clientv3.Client, method string, fields ...[]byte) (Message, error) {
	var request, response emptypb.Empty
	request.ProtoReflect().SetUnknown(slices.Concat(fields...))
	if err := client.ActiveConnection().Invoke(ctx, method, &request, &response); err != nil {
		return Message{}, err
	}
	return Decode(response.ProtoReflect().GetUnknown())
}
