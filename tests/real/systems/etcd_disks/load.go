// load FLAGS PORTS... puts load on clusters of etcd through gRPC, with a random member for each request.
// Each argument has the ports of one cluster, with commas. Key k belongs to cluster k mod their number.
// It prints "start end is_read succeeded cluster" for each request. It needs only the library of Go 1.25.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand"
	"net/http"
	"os"
	"runtime/debug"
	"sort"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

const (
	clockMonotonic    = 1
	valueSize         = 100
	pauseAfterFailure = 10 * time.Millisecond // of a client in a closed loop, as on the test bed
	openingRequests   = 30                    // enough to open a connection to each member

	// Fields of PutRequest and RangeRequest in etcd's rpc.proto.
	keyField          = 1
	valueField        = 2
	serializableField = 7
)

var (
	clients      = flag.Int("clients", 0, "clients of a closed loop")
	rate         = flag.Float64("rate", 0, "requests per second of an open load")
	readFraction = flag.Float64("reads", 0, "share of the requests that are reads")
	serializable = flag.Bool("serializable", false, "reads may be stale")
	keys         = flag.Int("keys", 1, "number of keys")
	zipf         = flag.Float64("zipf", 0, "key k gets a share proportional to (k + 1)^-zipf")
	timeout      = flag.Duration("timeout", time.Second, "time after which a request has failed")
	until        = flag.Float64("until", 0, "monotonic time at which the load ends")
)

// now returns seconds on the clock of Python's time.monotonic.
func now() float64 {
	var moment syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&moment)), 0)
	return float64(moment.Nano()) * 1e-9
}

// appendBytes adds a field of bytes to a message in the encoding of Protocol Buffers.
func appendBytes(message []byte, field byte, data []byte) []byte {
	message = append(message, field<<3|2)
	message = binary.AppendUvarint(message, uint64(len(data)))
	return append(message, data...)
}

func encodeKey(key int) []byte {
	return appendBytes(nil, keyField, fmt.Appendf(nil, "k%d", key))
}

type generator struct {
	transport *http.Transport
	clusters  [][]string // the ports of each
	weights   []float64  // of each key together with those before it
	lock      sync.Mutex // of output
	output    *bufio.Writer
}

func (g *generator) drawKey() int {
	return sort.SearchFloat64s(g.weights, rand.Float64()*g.weights[*keys-1])
}

// call sends a message to a method of the service KV at a random member of the key's cluster, and returns
// whether it succeeded. Like etcd's own client, it avoids a member that refuses connections.
func (g *generator) call(key int, method string, message []byte) bool {
	body := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message)))
	body = append(body, message...)
	ctx, cancel := context.WithTimeout(context.Background(), *timeout)
	defer cancel()
	ports := g.clusters[key%len(g.clusters)]
	for _, member := range rand.Perm(len(ports)) {
		url := "http://127.0.0.1:" + ports[member] + "/etcdserverpb.KV/" + method
		request, _ := http.NewRequestWithContext(ctx, "POST", url, bytes.NewReader(body))
		request.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
		reply, err := g.transport.RoundTrip(request)
		if errors.Is(err, syscall.ECONNREFUSED) {
			continue
		}
		if err != nil {
			return false
		}
		defer reply.Body.Close()
		io.Copy(io.Discard, reply.Body)
		return reply.Trailer.Get("Grpc-Status") == "0"
	}
	return false
}

func (g *generator) read(key int, mayBeStale bool) bool {
	message := encodeKey(key)
	if mayBeStale {
		message = append(message, serializableField<<3, 1)
	}
	return g.call(key, "Range", message)
}

func (g *generator) write(key int) bool {
	return g.call(key, "Put", appendBytes(encodeKey(key), valueField, bytes.Repeat([]byte("v"), valueSize)))
}

func digit(value bool) int {
	if value {
		return 1
	}
	return 0
}

// request makes one request of the load, prints its line, and returns whether it succeeded.
func (g *generator) request() bool {
	start := now()
	key := g.drawKey()
	isRead := rand.Float64() < *readFraction
	var succeeded bool
	if isRead {
		succeeded = g.read(key, *serializable)
	} else {
		succeeded = g.write(key)
	}
	end := now()
	g.lock.Lock()
	defer g.lock.Unlock()
	fmt.Fprintf(g.output, "%.6f %.6f %d %d %d\n", start, end, digit(isRead), digit(succeeded), key%len(g.clusters))
	return succeeded
}

func main() {
	flag.Parse()
	debug.SetGCPercent(800) // the generator shares its cores with the servers
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	g := generator{
		transport: &http.Transport{Protocols: &protocols, DisableCompression: true},
		output:    bufio.NewWriterSize(os.Stdout, 1<<24),
	}
	for _, ports := range flag.Args() {
		g.clusters = append(g.clusters, strings.Split(ports, ","))
	}
	total := 0.0
	for key := range *keys {
		total += math.Pow(float64(key+1), -*zipf)
		g.weights = append(g.weights, total)
	}
	for key := range openingRequests * len(g.clusters) {
		g.read(key, true)
	}

	var running sync.WaitGroup
	for range *clients {
		running.Go(func() {
			for now() < *until {
				if !g.request() {
					time.Sleep(pauseAfterFailure)
				}
			}
		})
	}
	for due := now(); *rate > 0 && due < *until; due += rand.ExpFloat64() / *rate {
		time.Sleep(time.Duration((due - now()) * 1e9))
		running.Go(func() { g.request() })
	}
	running.Wait()
	g.output.Flush()
}
