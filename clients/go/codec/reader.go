// Decodes values: replaces each "envelope" by the value that it stands for. An envelope is a JSON object that holds
// binary or encrypted data, or refers to a value in an object store (a "reference"). Encrypted data belongs to a
// "subject", such as a customer. See "Reading" in docs/reference/codec-format.md.

package codec

import (
	"errors"
	"unicode/utf8"
)

// A treatment says what to do with a reference: load its value, leave it to be loaded later, or refuse it as malformed.
type treatment int

const (
	load treatment = iota
	leave
	// leaveInList also leaves a value whose key is deleted or missing: its list may have the data of other subjects,
	// which must stay usable.
	leaveInList
	refuse
)

func (p *pass) readVariables(tree any, references treatment) (any, error) {
	read, err := mapVariables(tree, func(name string, part any) (any, error) { return p.read(name, part, references) })
	return withoutInherited(renamed(read, unescaped)), err
}

func withoutInherited(read any) any {
	members, _ := read.(map[string]any)
	delete(members, inherited)
	return read
}

// read opens a value. name is that of the nearest member.
func (p *pass) read(name string, tree any, references treatment) (any, error) {
	if _, isList := tree.([]any); isList && references == leave {
		references = leaveInList
	}
	members, _ := tree.(map[string]any)
	if _, isEnvelope := members[member]; !isEnvelope {
		read, err := mapParts(tree, name, func(name string, part any) (any, error) { return p.read(name, part, references) })
		return renamed(read, unescaped), err
	}
	e, err := envelopeOf(members)
	if err != nil {
		return nil, err
	}
	p.note(name, e, e.object != "" && (references == leave || references == leaveInList))
	switch {
	case e.object == "" || references == load:
		value, err := p.open(name, e)
		if references != leaveInList || (!errors.Is(err, KeyDeleted) && !errors.Is(err, KeyMissing)) {
			return value, err
		}
		p.note(name, e, true)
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
	if e.subject != "" {
		p.noteSecrets(name, tree)
	}
	return p.read(name, tree, refuse)
}

// loadLeft loads the references that were left in a value which is otherwise decoded.
func (p *pass) loadLeft(name string, tree any) (any, error) {
	if e, isLeft := p.leftReference(tree); isLeft {
		return p.open(name, e)
	}
	return mapParts(tree, name, p.loadLeft)
}
