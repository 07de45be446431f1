package backup

import "google.golang.org/protobuf/encoding/protowire"

// message is a decoded protobuf message of proto/src/main/proto/lattice, for which there is no
// generated Go code. An absent field has its zero value.
type message struct {
	numbers map[protowire.Number]uint64
	strings map[protowire.Number][][]byte
}

func decode(encoded []byte) (message, error) {
	m := message{map[protowire.Number]uint64{}, map[protowire.Number][][]byte{}}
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

func (m message) number(field protowire.Number) int64 { return int64(m.numbers[field]) }

func (m message) has(field protowire.Number) bool { return len(m.strings[field]) > 0 }

func (m message) bytes(field protowire.Number) []byte {
	if !m.has(field) {
		return nil
	}
	return m.strings[field][0]
}

func (m message) text(field protowire.Number) string { return string(m.bytes(field)) }
