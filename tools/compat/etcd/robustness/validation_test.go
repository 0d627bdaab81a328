package robustness

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"go.uber.org/zap"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

const (
	validationTimeout = 4 * time.Minute
	maxAmbiguous      = 8
)

// validateHistory checks the clients' responses against etcd's model. The events do not always determine the committed
// requests, so the history is valid if it is valid for one of their reconstructions.
func validateHistory(lg *zap.Logger, config validate.Config, reports []report.ClientReport, events []*clientv3.Event) error {
	for asDelete := 0; ; asDelete++ {
		requests, ambiguous, err := reconstruct(events, reports, asDelete)
		if err != nil {
			return err
		}
		result := validate.ValidateAndReturnVisualize(lg, config, reports, requests, validationTimeout)
		// A wrong reconstruction can be linearizable, and still replay to other events than the watches received.
		if result.Error() == nil || asDelete+1 >= 1<<min(ambiguous, maxAmbiguous) {
			return result.Error()
		}
	}
}

// logHistory writes all that is needed to validate a failed history again.
func logHistory(t *testing.T, reports []report.ClientReport, events []*clientv3.Event) {
	for name, part := range map[string]any{"reports": reports, "events": events} {
		text, err := json.Marshal(part)
		if err != nil {
			t.Error(err)
		}
		t.Logf("%s: %s", name, text)
	}
}

// A delete times out but is applied, and the revocation of the key's lease times out later.
func TestAmbiguousDeletion(t *testing.T) {
	const lease = 7
	put := &mvccpb.KeyValue{Key: []byte("k"), Value: []byte("v"), CreateRevision: 2, ModRevision: 2, Version: 1, Lease: lease}
	events := []*clientv3.Event{
		{Type: clientv3.EventTypePut, Kv: put},
		{Type: clientv3.EventTypeDelete, Kv: &mvccpb.KeyValue{Key: put.Key, ModRevision: 3}},
	}
	at := func(revision int64) *etcdserverpb.ResponseHeader {
		return &etcdserverpb.ResponseHeader{Revision: revision}
	}
	reportsWith := func(lastRead *clientv3.GetResponse) []report.ClientReport {
		h := model.NewAppendableHistory(identity.NewIDProvider())
		h.AppendRange("k", "", 0, 0, false, 1, 2, &clientv3.GetResponse{Header: at(1)}, nil)
		h.AppendLeaseGrant(3, 4, &clientv3.LeaseGrantResponse{ResponseHeader: at(1), ID: lease}, nil)
		h.AppendPutWithLease("k", "v", lease, 5, 6, &clientv3.PutResponse{Header: at(2)}, nil)
		h.AppendDelete("k", 7, 8, nil, context.DeadlineExceeded)
		h.AppendRange("k", "", 0, 0, false, 9, 10, &clientv3.GetResponse{Header: at(3)}, nil)
		h.AppendLeaseRevoke(lease, 11, 12, nil, context.DeadlineExceeded)
		h.AppendRange("k", "", 0, 0, false, 13, 14, lastRead, nil)
		return []report.ClientReport{{KeyValue: h.Operations()}}
	}
	lg, config := zap.NewNop(), validate.Config{}

	correct := reportsWith(&clientv3.GetResponse{Header: at(3)})
	if err := validateHistory(lg, config, correct, events); err != nil {
		t.Errorf("a correct history was rejected: %v", err)
	}
	asRevocation, _, _ := reconstruct(events, correct, 0)
	if validate.ValidateAndReturnVisualize(lg, config, correct, asRevocation, validationTimeout).Error() == nil {
		t.Error("the history is also valid as a revocation, so it does not test the ambiguity")
	}
	stale := reportsWith(&clientv3.GetResponse{Header: at(2), Kvs: []*mvccpb.KeyValue{put}, Count: 1})
	if validateHistory(lg, config, stale, events) == nil {
		t.Error("a stale read was accepted")
	}
}
