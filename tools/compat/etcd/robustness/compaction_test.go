package robustness

import (
	"context"
	"math/rand"
	"net"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

// compactingBehind compacts only revisions that the history has received, so that an interrupted watch can resume.
//
// A failed compaction may take effect at any later time, and the checker's search grows exponentially with their number.
// After a failure, the next compaction therefore waits until a read succeeds, as the writes of etcd's own traffic do.
type compactingBehind struct {
	traffic.Traffic
	history *history
}

func (c compactingBehind) RunCompactLoop(ctx context.Context, by *client.RecordingClient, p traffic.RunCompactLoopParam) {
	ticker := time.NewTicker(p.Period)
	defer ticker.Stop()
	compacted, failed := int64(1), false
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.Finish:
			return
		case <-ticker.C:
		}
		if failed && !isReadable(ctx, by) {
			continue
		}
		delivered := c.history.last()
		if delivered <= compacted {
			continue
		}
		revision := compacted + 1 + rand.Int63n(delivered-compacted)
		if rand.Intn(8) == 0 {
			revision = delivered + 1_000_000 // must be rejected
		}
		limited, cancel := context.WithTimeout(ctx, time.Second)
		_, err := by.Compact(limited, revision)
		cancel()
		if failed = err != nil; !failed {
			compacted = revision
		}
	}
}

func isReadable(ctx context.Context, by *client.RecordingClient) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := by.Get(ctx, "key")
	return err == nil
}

func TestOneFailedCompactionPerOutage(t *testing.T) {
	unresponsive, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unresponsive.Close() }()
	by, err := client.NewRecordingClient([]string{unresponsive.Addr().String()}, identity.NewIDProvider(), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = by.Close() }()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	delivered := &history{events: []*clientv3.Event{{Kv: &mvccpb.KeyValue{ModRevision: 100}}}}

	compactingBehind{history: delivered}.RunCompactLoop(ctx, by, traffic.RunCompactLoopParam{Period: time.Millisecond})

	compactions := 0
	for _, done := range by.Report().KeyValue {
		if done.Input.(model.EtcdRequest).Type == model.Compact {
			compactions++
		}
	}
	if compactions != 1 {
		t.Errorf("%d compactions were sent, expected 1", compactions)
	}
}
