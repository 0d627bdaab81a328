package main

import (
	"context"
	"net"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

func (c *client) etcd() {
	// Retries here, because 15,000 connections that fail through gRPC would use up this process's CPU time.
	dial := func(ctx context.Context, host string) (net.Conn, error) {
		for ; ; jitter() {
			if conn, err := c.dialHost(host); err == nil || ctx.Err() != nil {
				return conn, err
			}
		}
	}
	retry := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: time.Second / 2, Multiplier: 1, Jitter: 1, MaxDelay: time.Second}, MinConnectTimeout: 20 * time.Second}
	client, _ := etcd.New(etcd.Config{Endpoints: hosts, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{
		grpc.WithContextDialer(dial), grpc.WithConnectParams(retry), grpc.WithReadBufferSize(0), grpc.WithWriteBufferSize(0)}})
	defer client.Close()
	all := context.Background()
	go func() {
		for range client.Watch(all, c.service()+"/", etcd.WithPrefix(), etcd.WithCreatedNotify()) {
			c.watching.Store(true)
		}
		c.watching.Store(false)
	}()
	for lease := etcd.NoLease; !c.silenced(); {
		limited, cancel := context.WithTimeout(all, timeout/3)
		var err error
		if lease != etcd.NoLease {
			_, err = client.KeepAliveOnce(limited, lease)
		} else if granted, failed := client.Grant(limited, int64(timeout/time.Second)); failed != nil {
			err = failed
		} else if _, err = client.Put(limited, c.instance(), "10.0.0.1:8080", etcd.WithLease(granted.ID)); err == nil {
			lease = granted.ID
		}
		cancel()
		if err == nil {
			c.ack()
			time.Sleep(timeout / 3)
			continue
		}
		if c.lastAck.Store(0); lease != etcd.NoLease && strings.Contains(err.Error(), "lease not found") {
			expired.Add(1)
			lease = etcd.NoLease
		}
		jitter()
	}
}
