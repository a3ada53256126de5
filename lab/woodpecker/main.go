// A test program that uses Woodpecker as a streaming node of Milvus 2.6 does. See README.md.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"io"
	"log"
	"os"
	"sync"
	"syscall"
	"time"
)

var (
	file      = flag.String("config", "", "a peer's rendered milvus.yaml")
	overrides = flag.String("set", "", "YAML that overrides it")
	verify    = flag.Bool("verify", false, "append: first read the whole log")
	count     = flag.Int("count", 0, "append: appends per log, 0 for no limit; list: number of segments")

	ctx      = context.Background()
	commands = map[string]func(connection, string){"create": create, "append": appendTo, "usage": usage, "list": list}
	output   *os.File
)

func main() {
	flag.Parse()
	command := commands[flag.Arg(0)]
	if command == nil || flag.NArg() < 2 {
		log.Fatal("usage: woodpecker -config FILE [FLAGS] create|append|usage|list LOG...")
	}
	// Woodpecker always logs to standard output, which is needed for the events.
	output = os.NewFile(uintptr(must(syscall.Dup(syscall.Stdout))), "events")
	check("redirect Woodpecker's log", syscall.Dup3(syscall.Stderr, syscall.Stdout, 0))
	go exitWithInput()
	c := connect(*file, *overrides)
	var logs sync.WaitGroup
	for _, name := range flag.Args()[1:] {
		logs.Go(func() { command(c, name) })
	}
	logs.Wait()
}

// exitWithInput ends the program with its caller. Like every exit of this program, it leaves the logs open, as a crash does.
func exitWithInput() {
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

type fields map[string]any

// emit prints an event as one line of JSON.
func emit(event, name string, values fields) {
	values["event"], values["log"] = event, name
	must(output.Write(append(must(json.Marshal(values)), '\n')))
}

func msSince(start time.Time) float64 {
	return float64(time.Since(start).Microseconds()) / 1000
}

func check(what string, err error) {
	if err != nil {
		log.Fatalf("can't %s: %v", what, err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}
