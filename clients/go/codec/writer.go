// Encodes values. It encrypts ("seals") the configured members with the key of their subject, such as a customer, and
// offloads ("stores") large values to an object store. Each such value becomes an "envelope", a JSON object, and a
// stored one is a "reference". nearest is always the value of the closest subject variable. See "Writing" in
// docs/reference/codec-format.md.

package codec

import (
	"bytes"
	"math"
)

const (
	// storedItemsMax is the longest list that is stored item by item. A longer one would need too many uploads.
	storedItemsMax = 1_000
	// A list is stored item by item only if largeItems of its average items together exceed the size threshold.
	largeItems = 16
)

// pack escapes member names that could be taken for an envelope, and recognizes the references that a handler passes
// on.
func (p *pass) pack(name string, tree any) (any, error) {
	if e, isLeft := p.leftReference(tree); isLeft {
		return e, nil
	}
	packed, err := mapParts(tree, name, p.pack)
	return renamed(packed, escaped), err
}

func (p *pass) writeVariables(packed any) (any, error) {
	nearest := p.subjectIn(packed, nil)
	return mapVariables(packed, func(name string, part any) (any, error) {
		if part == nil || (name != "" && name == p.codec.encrypt.Subject) {
			return part, nil
		}
		subject, err := p.subjectOf(name, part, nearest)
		if err != nil {
			return nil, err
		}
		if items, _ := part.([]any); subject == "" && p.codec.store != nil && len(items) > 0 && len(items) <= storedItemsMax {
			return p.writeList(items, nearest)
		}
		return p.write(part, subject, nearest, p.codec.inlineBytesMax)
	})
}

// writeList stores large items one by one. That keeps the variable a list, over which a multi-instance activity can
// iterate.
func (p *pass) writeList(items []any, nearest any) (any, error) {
	sealed, err := p.sealMembers(items, nearest)
	if err != nil {
		return nil, err
	}
	bytesMax := p.codec.inlineBytesMax
	payload, err := textOf(sealed)
	if err != nil || len(payload) <= bytesMax {
		return sealed, err
	}
	if len(payload)*largeItems <= bytesMax*len(items) {
		return p.write(items, "", nearest, bytesMax)
	}
	return mapParts(items, "", func(_ string, item any) (any, error) {
		if item == nil {
			return nil, nil
		}
		return p.write(item, "", nearest, bytesMax/len(items))
	})
}

// write stores a value of more than bytesMax. With a subject it is sealed.
func (p *pass) write(packed any, subject string, nearest any, bytesMax int) (any, error) {
	if e, isReference := packed.(envelope); isReference && (subject == "" || e.subject != "") {
		return e, nil
	}
	if _, isBinary := packed.([]byte); subject == "" && !isBinary {
		sealed, err := p.sealMembers(packed, nearest)
		if err != nil || p.codec.store == nil {
			return sealed, err
		}
		payload, err := textOf(sealed)
		if err != nil || len(payload) <= bytesMax {
			return sealed, err
		}
		if !bytes.Contains(payload, []byte(`"sha256":`)) {
			return p.wrap(jsonType, payload, "", true)
		}
	}
	return p.enclose(packed, subject, nearest, bytesMax)
}

// enclose puts a value into an envelope.
func (p *pass) enclose(packed any, subject string, nearest any, bytesMax int) (any, error) {
	whole, err := p.withoutReferences("", packed)
	if err != nil {
		return nil, err
	}
	kind := bytesType
	payload, isBinary := whole.([]byte)
	if !isBinary {
		sealed, err := p.sealMembers(whole, nearest)
		if err != nil {
			return nil, err
		}
		if payload, err = textOf(sealed); err != nil {
			return nil, err
		}
		kind = jsonType
	}
	return p.wrap(kind, payload, subject, len(payload) > bytesMax)
}

// withoutReferences replaces references by their values. Hidden inside another envelope, they would be invisible to the
// store's garbage collection.
func (p *pass) withoutReferences(name string, packed any) (any, error) {
	e, isEnvelope := packed.(envelope)
	if !isEnvelope || e.object == "" {
		return mapParts(packed, name, p.withoutReferences)
	}
	loaded, err := p.open("", e)
	if err == nil {
		loaded, err = p.pack("", loaded)
	}
	if err != nil || e.subject == "" {
		return loaded, err
	}
	return p.enclose(loaded, e.subject, e.subject, math.MaxInt)
}

func (p *pass) sealMembers(packed, around any) (any, error) {
	if data, isBinary := packed.([]byte); isBinary {
		return p.wrap(bytesType, data, "", false)
	}
	nearest := p.subjectIn(packed, around)
	return mapParts(packed, "", func(name string, part any) (any, error) {
		subject, err := p.subjectOf(name, part, nearest)
		switch {
		case err != nil:
			return nil, err
		case subject == "":
			return p.sealMembers(part, nearest)
		}
		return p.enclose(part, subject, nearest, math.MaxInt)
	})
}
