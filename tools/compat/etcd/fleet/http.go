package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

func request(conn net.Conn, in *bufio.Reader, line, headers, body string) *http.Response {
	conn.SetDeadline(time.Now().Add(timeout / 3))
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %d\r\n\r\n%s", line, headers, len(body), body)
	response, err := http.ReadResponse(in, nil)
	if err != nil {
		return &http.Response{Body: http.NoBody}
	}
	countRejection(response)
	return response
}

func countRejection(response *http.Response) {
	if response.Header.Get("Retry-After") != "" {
		rejected.Add(1)
	}
}

type session struct {
	ID, Token  string
	registered bool
}

// step opens the session, registers the instance or sends a heartbeat, whichever is next.
func (s *session) step(c *client, conn net.Conn, in *bufio.Reader) bool {
	line, header, body := "PUT /sessions/"+s.ID, "Quorate-Session: "+s.Token+"\r\n", ""
	if s.ID == "" {
		line, header, body = "POST /sessions", "Content-Type: application/json\r\n", fmt.Sprintf(`{"timeout":"%ds"}`, timeout/time.Second)
	} else if !s.registered {
		line, body = "PUT /znodes"+c.instance()+"?parents=true&mode=ephemeral", "10.0.0.1:8080"
	}
	response := request(conn, in, line, header, body)
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode/100 != 2 {
		s.onError(text)
		return false
	}
	if s.ID == "" {
		return json.Unmarshal(text, s) == nil
	}
	s.registered = true
	return true
}

func (s *session) onError(problem []byte) {
	if strings.Contains(string(problem), "SESSIONEXPIRED") {
		if s.registered {
			expired.Add(1)
		}
		*s = session{}
	}
}

func (c *client) httpSession() {
	for s := (session{}); !c.silenced(); jitter() {
		conn := c.dial()
		for in := bufio.NewReaderSize(conn, 512); !c.silenced() && s.step(c, conn, in); {
			if s.registered {
				c.ack()
				time.Sleep(timeout / 3)
			}
		}
		c.lastAck.Store(0)
		conn.Close()
	}
}

func (c *client) http() {
	go c.httpSession()
	for resume := ""; !c.silenced(); jitter() {
		conn := c.dial()
		response := request(conn, bufio.NewReaderSize(conn, 512), "GET /watch?depth=1&initial=snapshot&include=data&path="+c.service(), resume, "")
		c.watching.Store(response.StatusCode == 200)
		for lines := bufio.NewScanner(response.Body); c.watching.Load() && !c.silenced(); {
			conn.SetDeadline(time.Now().Add(30 * time.Second))
			if !lines.Scan() {
				c.watching.Store(false)
			} else if position, ok := strings.CutPrefix(lines.Text(), "id:"); ok {
				resume = "Last-Event-ID: " + strings.TrimSpace(position) + "\r\n"
			}
		}
		conn.Close()
	}
}
