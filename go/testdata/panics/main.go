// Command panics prints much in init, and then panics.
package main

func main() {}

func init() {
	for range 10000 {
		println("starting up")
	}
	panic("no settings")
}
