package archive

import "google.golang.org/protobuf/encoding/protowire"

// message is a zero-copy protobuf scanner. Generated code would copy each of the millions of events in a merge.
type message struct {
	rest []byte
	err  error

	field  protowire.Number
	number int64  // if the field is a varint
	text   []byte // if it is length-delimited
}

// scan moves to the next field. It returns false at the end, and once err is set.
func (m *message) scan() bool {
	if len(m.rest) == 0 || m.err != nil {
		return false
	}
	field, kind, n := protowire.ConsumeTag(m.rest)
	if !m.skip(n) {
		return false
	}
	var number uint64
	m.text = nil
	switch kind {
	case protowire.VarintType:
		number, n = protowire.ConsumeVarint(m.rest)
	case protowire.BytesType:
		m.text, n = protowire.ConsumeBytes(m.rest)
	default:
		n = protowire.ConsumeFieldValue(field, kind, m.rest)
	}
	m.field = field
	m.number = int64(number)
	return m.skip(n)
}

func (m *message) skip(n int) bool {
	if n < 0 {
		m.err = protowire.ParseError(n)
		return false
	}
	m.rest = m.rest[n:]
	return true
}

// appendNumber leaves out 0, as etcd does.
func appendNumber(to []byte, field protowire.Number, number int64) []byte {
	if number == 0 {
		return to
	}
	return protowire.AppendVarint(protowire.AppendTag(to, field, protowire.VarintType), uint64(number))
}

// appendBytes appends a length-delimited field. It omits an empty one, as etcd does.
func appendBytes(to []byte, field protowire.Number, text []byte) []byte {
	if len(text) == 0 {
		return to
	}
	return protowire.AppendBytes(protowire.AppendTag(to, field, protowire.BytesType), text)
}
