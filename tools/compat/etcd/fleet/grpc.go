package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"google.golang.org/protobuf/proto"
)

// grpcConn is an HTTP/2 connection. Each stream's channel holds one message, and is closed when the stream ends.
type grpcConn struct {
	sync.Mutex
	conn       net.Conn
	out, block bytes.Buffer
	framer     *http2.Framer
	encoder    *hpack.Encoder
	nextStream uint32
	streams    map[uint32]chan []byte
}

func (g *grpcConn) write(frames func()) {
	g.Lock()
	defer g.Unlock()
	frames()
	if _, err := g.out.WriteTo(g.conn); err != nil {
		g.conn.Close() // with TLS, every later write would fail too
	}
}

// serveGrpc publishes the connection once its handshake is complete, and reads until it fails.
func serveGrpc(conn net.Conn, ready *atomic.Pointer[grpcConn]) {
	g := &grpcConn{conn: conn, nextStream: 1, streams: map[uint32]chan []byte{}}
	g.framer, g.encoder = http2.NewFramer(&g.out, bufio.NewReaderSize(conn, 512)), hpack.NewEncoder(&g.block)
	g.write(func() {
		g.out.WriteString(http2.ClientPreface)
		g.framer.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 1 << 30})
		g.framer.WriteWindowUpdate(0, 1<<30)
	})
	for frame, err := g.framer.ReadFrame(); err == nil; frame, err = g.framer.ReadFrame() {
		g.write(func() { g.onFrame(frame) })
		if ready.Swap(g) == nil {
			conn.SetDeadline(time.Time{})
		}
	}
	ready.Store(nil)
	g.write(func() {
		for id := range g.streams {
			g.end(id)
		}
		g.streams = nil
	})
}

func (g *grpcConn) onFrame(frame http2.Frame) {
	switch f := frame.(type) {
	case *http2.SettingsFrame:
		if !f.IsAck() {
			g.framer.WriteSettingsAck()
		}
	case *http2.PingFrame:
		g.framer.WritePing(true, f.Data)
	case *http2.DataFrame:
		if stream := g.streams[f.StreamID]; stream != nil && len(stream) == 0 && len(f.Data()) > 5 {
			size := int(binary.BigEndian.Uint32(f.Data()[1:])) // further messages may follow in the frame
			stream <- bytes.Clone(f.Data()[5:min(5+size, len(f.Data()))])
		}
	case *http2.HeadersFrame:
		if f.StreamEnded() {
			g.end(f.StreamID)
		}
	case *http2.RSTStreamFrame:
		g.end(f.StreamID)
	}
}

func (g *grpcConn) end(id uint32) {
	if stream := g.streams[id]; stream != nil {
		close(stream)
		delete(g.streams, id)
	}
}

func (g *grpcConn) open(method string, request proto.Message) (id uint32, stream chan []byte) {
	message, _ := proto.Marshal(request)
	stream = make(chan []byte, 1)
	g.write(func() {
		if g.streams == nil {
			close(stream)
			return
		}
		id, g.nextStream = g.nextStream, g.nextStream+2
		g.streams[id] = stream
		g.block.Reset()
		for _, field := range [][2]string{{":method", "POST"}, {":scheme", "http"}, {":path", "/etcdserverpb." + method},
			{":authority", "localhost"}, {"content-type", "application/grpc"}, {"te", "trailers"}} {
			g.encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]})
		}
		g.framer.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: g.block.Bytes(), EndHeaders: true})
		_, isWatch := request.(*pb.WatchRequest)
		g.framer.WriteData(id, !isWatch, append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...))
	})
	return id, stream
}

// grpcPool has a connection to each member, and uses them in turn.
type grpcPool struct {
	conns []atomic.Pointer[grpcConn]
	turn  atomic.Int64
}

func (p *grpcPool) pick() *grpcConn {
	for range p.conns {
		if g := p.conns[int(p.turn.Add(1))%len(p.conns)].Load(); g != nil {
			return g
		}
	}
	return nil
}

func (p *grpcPool) call(deadline time.Time, method string, request, response proto.Message) bool {
	g := p.pick()
	if g == nil {
		return false
	}
	id, stream := g.open(method, request)
	select {
	case message, ok := <-stream:
		return ok && proto.Unmarshal(message, response) == nil
	case <-time.After(time.Until(deadline)):
		g.write(func() { g.framer.WriteRSTStream(id, http2.ErrCodeCancel); g.end(id) })
		return false
	}
}

// grpc has the connections, calls and deadlines of the etcd client, without its library, which needs more CPU time than
// the servers.
func (c *client) grpc() {
	pool := &grpcPool{conns: make([]atomic.Pointer[grpcConn], len(hosts))}
	pool.turn.Store(int64(c.n))
	for i, host := range hosts {
		go func() {
			for ; !c.silenced(); jitter() {
				deadline := time.Now().Add(timeout / 3)
				if conn, err := c.dialHost(host); err == nil {
					conn.SetDeadline(deadline)
					serveGrpc(conn, &pool.conns[i])
					conn.Close()
				}
			}
		}()
	}
	go c.grpcWatch(pool)
	for lease := int64(0); !c.silenced(); {
		deadline, ok := time.Now().Add(timeout/3), false
		var granted pb.LeaseGrantResponse
		var renewed pb.LeaseKeepAliveResponse
		if lease != 0 {
			ok = pool.call(deadline, "Lease/LeaseKeepAlive", &pb.LeaseKeepAliveRequest{ID: lease}, &renewed)
			if ok && renewed.TTL <= 0 {
				expired.Add(1)
				lease, ok = 0, false
			}
		} else if pool.call(deadline, "Lease/LeaseGrant", &pb.LeaseGrantRequest{TTL: int64(timeout / time.Second)}, &granted) {
			put := &pb.PutRequest{Key: []byte(c.instance()), Value: []byte("10.0.0.1:8080"), Lease: granted.ID}
			if ok = pool.call(deadline, "KV/Put", put, &pb.PutResponse{}); ok {
				lease = granted.ID
			}
		}
		if ok {
			c.ack()
			time.Sleep(timeout / 3)
		} else {
			c.lastAck.Store(0)
			jitter()
		}
	}
}

func (c *client) grpcWatch(pool *grpcPool) {
	prefix := c.service() + "/"
	create := &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: []byte(etcd.GetPrefixRangeEnd(prefix))}
	for ; !c.silenced(); jitter() {
		if g := pool.pick(); g != nil {
			_, stream := g.open("Watch/Watch", &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
			for message := range stream {
				var response pb.WatchResponse
				c.watching.Store(proto.Unmarshal(message, &response) == nil && !response.Canceled)
				create.StartRevision = response.GetHeader().GetRevision() + 1
			}
			c.watching.Store(false)
		}
	}
}
