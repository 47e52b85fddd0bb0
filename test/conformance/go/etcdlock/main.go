// Command etcdlock is the failover test's client for etcd's clientv3, with its mirror and its mutex.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/mirror"

	"keelson.test/conformance/internal/report"
)

const (
	sessionSeconds = 15
	callTimeout    = 5 * time.Second
)

var (
	prefix      = "/" + os.Getenv("NAMESPACE")
	errNotOwner = errors.New("the lock is lost")
)

func main() {
	store, err := connect()
	if err != nil {
		log.Fatal(err)
	}
	if os.Args[1] == "replica" {
		log.Fatal(lead(store))
	}
	for range time.Tick(report.Period) {
		log.Print("listing again: ", observe(store))
	}
}

func connect() (*clientv3.Client, error) {
	pki := os.Getenv("PKI")
	tls, err := transport.TLSInfo{
		CertFile:      filepath.Join(pki, "store-client.crt"),
		KeyFile:       filepath.Join(pki, "store-client.key"),
		TrustedCAFile: filepath.Join(pki, "store-ca.crt"),
	}.ClientConfig()
	if err != nil {
		return nil, err
	}
	return clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Getenv("ENDPOINTS"), ","), TLS: tls})
}

// observe returns only when the store ends the watch. The library resumes it after a lost connection.
func observe(store *clientv3.Client) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	syncer := mirror.NewSyncer(store, prefix+"/value/", 0)
	values := map[string]string{}
	pages, failure := syncer.SyncBase(ctx)
	for page := range pages {
		for _, kv := range page.Kvs {
			values[path.Base(string(kv.Key))] = string(kv.Value)
		}
	}
	if err := <-failure; err != nil {
		return err
	}
	report.Cache(values)
	for response := range syncer.SyncUpdates(ctx) {
		if err := response.Err(); err != nil {
			return err
		}
		for _, event := range response.Events {
			name := path.Base(string(event.Kv.Key))
			if event.Type == clientv3.EventTypeDelete {
				delete(values, name)
			} else {
				values[name] = string(event.Kv.Value)
			}
		}
		report.Cache(values)
	}
	return errors.New("the watch has ended")
}

// lead waits for the lock, and works until it loses it.
func lead(store *clientv3.Client) error {
	session, err := concurrency.NewSession(store, concurrency.WithTTL(sessionSeconds))
	if err != nil {
		return err
	}
	lock := concurrency.NewMutex(session, prefix+"/lock")
	if err := lock.Lock(session.Ctx()); err != nil {
		return err
	}
	for ; session.Ctx().Err() == nil; time.Sleep(report.Period) {
		started := time.Now()
		switch err := copyValues(store, lock); {
		case err == nil:
			report.Leading(started)
		case errors.Is(err, errNotOwner):
			return err
		default:
			log.Print(err)
		}
	}
	return concurrency.ErrSessionExpired
}

func copyValues(store *clientv3.Client, lock *concurrency.Mutex) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	values, err := store.Get(ctx, prefix+"/value/", clientv3.WithPrefix())
	if err != nil {
		return err
	}
	var puts []clientv3.Op
	for _, kv := range values.Kvs {
		puts = append(puts, clientv3.OpPut(prefix+"/copy/"+path.Base(string(kv.Key)), string(kv.Value)))
	}
	response, err := store.Txn(ctx).If(lock.IsOwner()).Then(puts...).Commit()
	if err == nil && !response.Succeeded {
		return errNotOwner
	}
	return err
}
