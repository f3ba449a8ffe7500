// Turns the bytes of a value (the payload) into an "envelope", and back. An envelope is the JSON object that the codec
// sends in place of the value. Its content may be encrypted ("sealed") with AES-256-GCM under the key of a subject,
// such as a customer. It is either inline or "stored" in an object store.

package codec

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// storeTimeout is how long the stores may take for one value.
const storeTimeout = 10 * time.Minute

// A pass reads or writes one set of values. It caches keys only for that long, so that a deletion takes effect at once.
type pass struct {
	*session
	ctx     context.Context
	current map[string]Key
	secrets map[[2]string][]byte
}

func (s *session) begin(ctx context.Context) *pass {
	return &pass{session: s, ctx: ctx, current: map[string]Key{}, secrets: map[[2]string][]byte{}}
}

func digestOf(content []byte) string {
	digest := sha256.Sum256(content)
	return hex.EncodeToString(digest[:])
}

func (e envelope) associatedData() []byte {
	return fmt.Appendf(nil, "%s:1\n%s\n%s\n%s", member, e.kind, e.key, e.subject)
}

// cipherOf returns a cipher that puts its nonce before the ciphertext.
func cipherOf(key Key, subject string) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key.Secret)
	if err != nil || len(key.Secret) != keyBytes || !keyIDForm.MatchString(key.ID) {
		return nil, fail(Damaged, "expected the key store to give %d bytes and an id like %s for %q", keyBytes, keyIDForm, subject)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// wrap puts a payload into an envelope. It seals the payload if there is a subject, and uploads it if isStored.
func (p *pass) wrap(kind string, content []byte, subject string, isStored bool) (envelope, error) {
	ctx, cancel := context.WithTimeout(p.ctx, storeTimeout)
	defer cancel()
	e := envelope{kind: kind, subject: subject}
	if subject != "" {
		key, err := p.currentKey(ctx, subject)
		if err != nil {
			return e, err
		}
		aead, err := cipherOf(key, subject)
		if err != nil {
			return e, err
		}
		e.key = key.ID
		content = aead.Seal(nil, nil, content, e.associatedData())
	}
	if len(content) > contentBytesMax {
		return e, fail(TooLarge, "expected at most %d bytes, but the value has %d. Split it", contentBytesMax, len(content))
	}
	if !isStored {
		e.data = base64.StdEncoding.EncodeToString(content)
		return e, nil
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // It never fails.
	e.object, e.size, e.sha256 = hex.EncodeToString(id[:]), int64(len(content)), digestOf(content)
	p.markStore(ctx)
	if err := p.codec.store.Put(ctx, e.object, content); err != nil {
		return e, ofStore("object", err)
	}
	return e, nil
}

// nameDigest returns a digest that only the subject's key can make, in 32 hexadecimal digits.
func (p *pass) nameDigest(name, subject string) (string, error) {
	ctx, cancel := context.WithTimeout(p.ctx, storeTimeout)
	defer cancel()
	key, err := p.currentKey(ctx, subject)
	if err != nil {
		return "", err
	}
	mac := hmac.New(sha256.New, key.Secret)
	mac.Write([]byte(member + ":name\n" + name))
	return hex.EncodeToString(mac.Sum(nil))[:32], nil
}

// unwrap returns the payload of a checked envelope.
func (p *pass) unwrap(e envelope) ([]byte, error) {
	ctx, cancel := context.WithTimeout(p.ctx, storeTimeout)
	defer cancel()
	if e.subject == "" {
		return p.content(ctx, e)
	}
	// The key comes first: without it a download is of no use.
	secret, err := p.secret(ctx, e)
	if err != nil {
		return nil, err
	}
	aead, err := cipherOf(Key{ID: e.key, Secret: secret}, e.subject)
	if err != nil {
		return nil, err
	}
	content, err := p.content(ctx, e)
	if err != nil {
		return nil, err
	}
	payload, err := aead.Open([]byte{}, nil, content, e.associatedData())
	if err != nil {
		return nil, fail(Damaged, "the key %q of the subject %q does not open the value. It was changed, or sealed with another key store", e.key, e.subject)
	}
	return payload, nil
}

func (p *pass) content(ctx context.Context, e envelope) ([]byte, error) {
	if e.object == "" {
		return base64.StdEncoding.DecodeString(e.data)
	}
	if p.codec.store == nil {
		return nil, fail(NotConfigured, "the value is stored, but this codec has no object store. Give it the option Offload")
	}
	content, err := p.codec.store.Get(ctx, e.object)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fail(ObjectMissing, "expected the object %s in the store, but it is missing. "+
			"Give all clients and workers the same store, restore the object, or set the variable anew", e.object)
	case err != nil:
		return nil, ofStore("object", err)
	case int64(len(content)) != e.size || digestOf(content) != e.sha256:
		return nil, fail(Damaged, "the object %s is not the one that was stored. Restore it, or set the variable anew", e.object)
	}
	return content, nil
}

var errNoKeyStore = fail(NotConfigured, "the value is sealed, but this codec has no key store. Give it the option Encrypt")

func (p *pass) currentKey(ctx context.Context, subject string) (Key, error) {
	if key, isKnown := p.current[subject]; isKnown {
		return key, nil
	}
	if p.codec.encrypt.Keys == nil {
		return Key{}, errNoKeyStore
	}
	if err := p.noteKeyUse(ctx, subject); err != nil {
		return Key{}, ofStore("key", err)
	}
	key, err := p.codec.encrypt.Keys.Current(ctx, subject)
	if err != nil {
		return key, ofStore("key", err)
	}
	p.current[subject] = key
	return key, nil
}

func (p *pass) secret(ctx context.Context, e envelope) ([]byte, error) {
	name := [2]string{e.subject, e.key}
	if secret, isKnown := p.secrets[name]; isKnown {
		return secret, nil
	}
	if p.codec.encrypt.Keys == nil {
		return nil, errNoKeyStore
	}
	secret, err := p.codec.encrypt.Keys.Get(ctx, e.subject, e.key)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fail(KeyMissing, "expected the key %q of the subject %q, but it is missing. "+
			"Give all clients and workers the same key store, or restore the key", e.key, e.subject)
	}
	if err != nil {
		return nil, ofStore("key", err)
	}
	p.secrets[name] = secret
	return secret, nil
}
