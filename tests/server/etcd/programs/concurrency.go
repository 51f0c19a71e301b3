// Uses the locks, elections and transactional memory of etcd's Go client, and the Lock and Election
// services, from several sessions at once. Its arguments are the endpoints.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
)

const sessions, turns = 4, 10

var ctx = context.Background()

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func read(client *clientv3.Client, key string) int {
	for _, kv := range must(client.Get(ctx, key)).Kvs {
		return must(strconv.Atoi(string(kv.Value)))
	}
	return 0
}

// increment loses updates unless its caller excludes all others.
func increment(session *concurrency.Session, key string) {
	must(session.Client().Put(ctx, key, strconv.Itoa(read(session.Client(), key)+1)))
}

func mutex(session *concurrency.Session, key string) {
	mutex := concurrency.NewMutex(session, "mutex")
	check(mutex.Lock(ctx))
	increment(session, key)
	check(mutex.Unlock(ctx))
}

func election(session *concurrency.Session, key string) {
	election := concurrency.NewElection(session, "election")
	check(election.Campaign(ctx, "candidate"))
	check(election.Proclaim(ctx, "leader"))
	if string(must(election.Leader(ctx)).Kvs[0].Key) != election.Key() {
		panic("another session leads")
	}
	increment(session, key)
	check(election.Resign(ctx))
}

func stm(session *concurrency.Session, key string) {
	must(concurrency.NewSTM(session.Client(), func(memory concurrency.STM) error {
		// The second read is one of the past: it has the revision of the first.
		memory.Get("other")
		count, _ := strconv.Atoi(memory.Get(key))
		memory.Put(key, strconv.Itoa(count+1))
		return nil
	}))
}

func lockService(session *concurrency.Session, key string) {
	service := v3lockpb.NewLockClient(session.Client().ActiveConnection())
	request := v3lockpb.LockRequest{Name: []byte("lock"), Lease: int64(session.Lease())}
	held := must(service.Lock(ctx, &request))
	increment(session, key)
	must(service.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}))
}

func electionService(session *concurrency.Session, key string) {
	service := v3electionpb.NewElectionClient(session.Client().ActiveConnection())
	request := v3electionpb.CampaignRequest{Name: []byte("vote"), Lease: int64(session.Lease())}
	won := must(service.Campaign(ctx, &request))
	increment(session, key)
	must(service.Resign(ctx, &v3electionpb.ResignRequest{Leader: won.Leader}))
}

func main() {
	endpoints := os.Args[1:]
	ways := map[string]func(*concurrency.Session, string){
		"Mutex": mutex, "Election": election, "STM": stm,
		"Lock service": lockService, "Election service": electionService,
	}
	connect := func(index int) *clientv3.Client {
		return must(clientv3.NewFromURL(endpoints[index%len(endpoints)]))
	}
	for name, way := range ways {
		var running sync.WaitGroup
		for index := 0; index < sessions; index++ {
			session := must(concurrency.NewSession(connect(index)))
			running.Add(1)
			go func() {
				defer running.Done()
				for turn := 0; turn < turns; turn++ {
					way(session, "count/"+name)
				}
				check(session.Close())
			}()
		}
		running.Wait()
		fmt.Printf("%s: %d\n", name, read(connect(0), "count/"+name))
	}
}
