package main

import (
	"encoding/binary"
	"io"
	"net"
	"time"
)

func frame(fields ...any) []byte {
	b := make([]byte, 4)
	for _, field := range fields {
		if s, ok := field.(string); ok {
			b = append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...)
		} else {
			b, _ = binary.Append(b, binary.BigEndian, field)
		}
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

func readFrame(conn net.Conn, wait time.Duration) []byte {
	conn.SetReadDeadline(time.Now().Add(wait))
	var size [4]byte
	if _, err := io.ReadFull(conn, size[:]); err != nil {
		return nil
	}
	b := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(conn, b); err != nil {
		return nil
	}
	return b
}

func (c *client) zookeeper() {
	const event, ping, created, listed = int32(-1), int32(-2), int32(1), int32(2)
	id, password, registered := int64(0), string(make([]byte, 16)), false
	create := func(xid int32, path string, flags int32) []byte {
		return frame(xid, int32(1), path, "10.0.0.1:8080", int32(1), int32(31), "world", "anyone", flags)
	}
	for ; !c.silenced(); jitter() {
		conn := c.dial()
		conn.Write(frame(int32(0), int64(0), int32(timeout.Milliseconds()), id, password, false))
		reply := readFrame(conn, timeout/3)
		if reply != nil && binary.BigEndian.Uint32(reply[4:]) == 0 {
			if registered {
				expired.Add(1)
			}
			id, registered = 0, false
		} else if reply != nil {
			id, password = int64(binary.BigEndian.Uint64(reply[8:])), string(reply[20:36])
			if !registered {
				conn.Write(append(append(create(0, "/zookeeper-services", 0), create(0, c.service(), 0)...), create(created, c.instance(), 1)...))
			}
			list := frame(listed, int32(8), c.service(), true)
			conn.Write(list)
			go func() {
				for time.Sleep(timeout / 3); !c.silenced(); time.Sleep(timeout / 3) {
					if _, err := conn.Write(frame(ping, int32(11))); err != nil {
						return
					}
				}
			}()
			for reply = readFrame(conn, timeout*2/3); reply != nil && !c.silenced(); reply = readFrame(conn, timeout*2/3) {
				c.ack()
				switch ok := binary.BigEndian.Uint32(reply[12:]) == 0; int32(binary.BigEndian.Uint32(reply)) {
				case event:
					conn.Write(list)
				case created:
					registered = true
				case listed:
					c.watching.Store(ok)
				}
			}
		}
		c.watching.Store(false)
		conn.Close()
	}
}
