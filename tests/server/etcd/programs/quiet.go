// Waits on quiet keys with etcd's Go client: for a contended lock, and in a watch that follows a put.
// It prints "waiting", and goes on once the key "go" is written. Its arguments are the endpoints.
package main

import (
	"context"
	"fmt"
	"os"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const waiters = 3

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

// await reads a watch as many programs do: it panics on a response without events.
func await(watch clientv3.WatchChan, value string) {
	for response := range watch {
		check(response.Err())
		if string(response.Events[0].Kv.Value) == value {
			return
		}
	}
	panic("the watch has ended")
}

func lock(client *clientv3.Client) *concurrency.Mutex {
	mutex := concurrency.NewMutex(must(concurrency.NewSession(client, concurrency.WithTTL(600))), "job")
	check(mutex.Lock(ctx))
	return mutex
}

// giveUp creates and deletes the keys of thousands of contenders, on both sides of a waiting one.
func giveUp(client *clientv3.Client, key string) {
	for round := 0; round < 16; round++ {
		var puts, deletes []clientv3.Op
		for index := 0; index < 128; index++ {
			side := []string{"!", "~"}[index%2]
			other := fmt.Sprint(key[:len(key)-1-index%8], side, round, "-", index)
			puts = append(puts, clientv3.OpPut(other, ""))
			deletes = append(deletes, clientv3.OpDelete(other))
		}
		must(client.Txn(ctx).Then(puts...).Commit())
		must(client.Txn(ctx).Then(deletes...).Commit())
	}
}

func main() {
	client := must(clientv3.NewFromURLs(os.Args[1:]))
	holder := lock(client)
	queue := client.Watch(ctx, "job/", clientv3.WithPrefix(), clientv3.WithRev(holder.Header().Revision+1))
	locked := make(chan *concurrency.Mutex)
	for index := 0; index < waiters; index++ {
		go func() { locked <- lock(client) }()
		await(queue, "")
	}
	for _, kv := range must(client.Get(ctx, "job/", clientv3.WithPrefix())).Kvs {
		giveUp(client, string(kv.Key))
	}
	must(client.Put(ctx, "go", "not yet"))
	watch := client.Watch(ctx, "go")
	fmt.Println("waiting")
	await(watch, "now")
	for index := 0; index < waiters; index++ {
		check(holder.Unlock(ctx))
		holder = <-locked
		fmt.Println("locked")
	}
}
