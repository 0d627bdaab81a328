// Runs the drill's part of the player protocol in clients/scenarios with etcd's client, in its default settings.
// Paths are keys, and the session is a lease.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

type player struct {
	client  *etcd.Client
	session *concurrency.Session
	locks   map[string]*concurrency.Mutex
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// retry repeats an idempotent operation for 30 s, as Quorate's libraries do.
func retry[T any](operation func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(etcd.WithRequireLeader(context.Background()), 30*time.Second)
	defer cancel()
	for ; ; time.Sleep(200 * time.Millisecond) {
		if value, err := operation(ctx); err == nil || ctx.Err() != nil {
			return value, err
		}
	}
}

// createRevision returns the lock's fencing token, or 0 if its key is gone.
func (p *player) createRevision(ctx context.Context, lock *concurrency.Mutex) (int64, error) {
	response, err := p.client.Get(ctx, lock.Key())
	if err != nil || response.Count == 0 {
		return 0, err
	}
	return response.Kvs[0].CreateRevision, nil
}

func (p *player) execute(ctx context.Context, words []string) (string, error) {
	var err error
	switch words[0] {
	case "set":
		_, err = p.client.Put(ctx, words[1], words[2])
	case "create":
		_, err = p.client.Put(ctx, words[1], words[2], etcd.WithLease(p.session.Lease()))
	case "lock":
		lock := concurrency.NewMutex(p.session, words[1])
		if err = lock.Lock(ctx); err == nil {
			p.locks[words[2]] = lock
			revision, err := p.createRevision(ctx, lock)
			return fmt.Sprint("held ", revision), err
		}
	case "holds":
		if revision, err := p.createRevision(ctx, p.locks[words[1]]); revision == 0 {
			return "no", err
		}
		return "yes", nil
	case "release":
		err = p.locks[words[1]].Unlock(ctx)
	default:
		log.Fatal("unknown command ", words[0])
	}
	return "ok", err
}

func main() {
	files := transport.TLSInfo{
		CertFile: os.Getenv("QUORATE_CERTIFICATE"), KeyFile: os.Getenv("QUORATE_KEY"), TrustedCAFile: os.Getenv("QUORATE_TRUSTED"),
	}
	client := must(etcd.New(etcd.Config{Endpoints: os.Args[1:], TLS: must(files.ClientConfig())}))
	ttl := int(must(time.ParseDuration(os.Getenv("QUORATE_SESSION"))).Seconds())
	session := must(retry(func(context.Context) (*concurrency.Session, error) {
		return concurrency.NewSession(client, concurrency.WithTTL(ttl))
	}))
	p := player{client, session, map[string]*concurrency.Mutex{}}
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		response, err := retry(func(ctx context.Context) (string, error) { return p.execute(ctx, strings.Fields(commands.Text())) })
		if err != nil {
			response = "error " + err.Error()
		}
		fmt.Println(response)
	}
}
