package main

import (
	"bufio"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/gorilla/websocket"
)

// websocket registers over HTTP, and then upgrades that connection for the session and the watch.
func (c *client) websocket() {
	position := ""
	for s := (session{}); !c.silenced(); jitter() {
		conn := c.dial()
		for in := bufio.NewReaderSize(conn, 512); !s.registered && s.step(c, conn, in); {
		}
		if s.registered {
			c.follow(conn, &s, &position)
		}
		c.watching.Store(false)
		conn.Close()
	}
}

func (c *client) follow(conn net.Conn, s *session, position *string) {
	start := "&initial=snapshot"
	if *position != "" {
		start = "&since=" + *position
	}
	dialer := websocket.Dialer{
		NetDial:          func(_, _ string) (net.Conn, error) { return conn, nil },
		HandshakeTimeout: timeout / 3, ReadBufferSize: 1024, WriteBufferSize: 256,
	}
	socket, response, err := dialer.Dial("ws://localhost/watch?depth=1&include=data&path="+c.service()+start, http.Header{"Quorate-Session": {s.Token}})
	if err != nil {
		if response != nil {
			countRejection(response)
			problem, _ := io.ReadAll(response.Body)
			s.onError(problem)
		}
		return
	}
	go func() {
		for time.Sleep(timeout / 3); socket.WriteMessage(websocket.TextMessage, []byte(`{"op":"ping"}`)) == nil; {
			time.Sleep(timeout / 3)
		}
	}()
	for !c.silenced() {
		socket.SetReadDeadline(time.Now().Add(timeout * 2 / 3))
		var message struct{ Op, Pos string }
		_, text, err := socket.ReadMessage()
		if err != nil || json.Unmarshal(text, &message) != nil {
			return
		}
		switch message.Op {
		case "attached", "pong":
			c.ack()
		case "subscribed":
			c.watching.Store(true)
		case "event", "bookmark":
			*position = message.Pos
		case "error":
			s.onError(text)
			return
		default: // the position is no longer in the history
			*position = ""
			return
		}
	}
}
