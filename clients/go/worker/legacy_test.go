package worker

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// IsLegacy reports whether one of the ways into the files legacy_*.go is open to a handler. Each test of the edition's rules asks.
func IsLegacy(ctx context.Context) bool {
	a := ctx.Value(attemptKey{}).(*attempt)
	_, hasEdition := a.run().rules.(*editionRun)
	return a.legacy != nil || !hasEdition
}

func TestOnlyAnAttemptWithoutTheEditionLeadsIntoLegacy(t *testing.T) {
	paths, _ := filepath.Glob("*.go") // The pattern is valid.
	set := token.NewFileSet()
	var files []*ast.File
	for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
		file, err := parser.ParseFile(set, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	// Without its imports the package has errors, but its own names are resolved.
	names := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	_, _ = (&types.Config{Error: func(error) {}}).Check("worker", set, files, names)
	isLegacy := func(at token.Pos) bool { return strings.HasPrefix(set.Position(at).Filename, "legacy_") }
	var ways []string
	for name, declared := range names.Uses {
		if isLegacy(declared.Pos()) && !isLegacy(name.Pos()) {
			ways = append(ways, set.Position(name.Pos()).Filename+" "+name.Name)
		}
	}
	// These declare and set attempt.legacy, or depend on it.
	want := []string{"attempt.go legacyWatch", "attempt.go legacyWatch", "attempt.go noteWatcher", "step_execution.go newLegacyRun"}
	if slices.Sort(ways); !slices.Equal(ways, want) {
		t.Errorf("expected %q, but got %q", want, ways)
	}
}
