// Package group has the method Go of sync.WaitGroup, which Go 1.24 lacks.
package group

import "sync"

// A Group waits for the goroutines that it has started.
type Group struct{ running sync.WaitGroup }

// Go runs work in a goroutine.
func (g *Group) Go(work func()) {
	g.running.Add(1)
	go func() {
		defer g.running.Done()
		work()
	}()
}

// Wait returns when all have ended.
func (g *Group) Wait() { g.running.Wait() }
