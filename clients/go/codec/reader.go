// Opens envelopes. See "Reading" in docs/reference/codec-format.md.

package codec

import "unicode/utf8"

// A treatment says what becomes of a reference.
type treatment int

const (
	load treatment = iota
	leave
	refuse
)

func (p *pass) readVariables(tree any, references treatment) (any, error) {
	read, err := mapVariables(tree, func(name string, part any) (any, error) { return p.read(name, part, references) })
	return renamed(read, unescaped), err
}

// read opens a value. name is that of the nearest member.
func (p *pass) read(name string, tree any, references treatment) (any, error) {
	members, _ := tree.(map[string]any)
	if _, isEnvelope := members[member]; !isEnvelope {
		read, err := mapParts(tree, name, func(name string, part any) (any, error) { return p.read(name, part, references) })
		return renamed(read, unescaped), err
	}
	e, err := envelopeOf(members)
	if err != nil {
		return nil, err
	}
	p.note(name, e, references == leave)
	switch {
	case e.object == "" || references == load:
		return p.open(name, e)
	case references == refuse:
		return nil, malformed("its content has a reference")
	}
	return e, nil
}

func (p *pass) open(name string, e envelope) (any, error) {
	payload, err := p.unwrap(e)
	if err != nil {
		return nil, err
	}
	if e.kind == bytesType {
		if payload == nil {
			payload = []byte{} // JSON would write nil as null.
		}
		return payload, nil
	}
	tree, err := treeOf(string(payload))
	if err != nil || len(payload) == 0 || !utf8.Valid(payload) {
		// The parser's message would quote the value.
		return nil, malformed("its content is no JSON")
	}
	return p.read(name, tree, refuse)
}

// loadLeft loads the references that were left in a value which is otherwise open.
func (p *pass) loadLeft(name string, tree any) (any, error) {
	if e, isLeft := p.leftReference(tree); isLeft {
		return p.open(name, e)
	}
	return mapParts(tree, name, p.loadLeft)
}
