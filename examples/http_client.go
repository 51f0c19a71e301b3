// A client over HTTP that fails over between the nodes. A write that it retries takes effect once.
//
//     go run examples/http_client.go

package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

var nodes = []string{"http://localhost:8001", "http://localhost:8002", "http://localhost:8003"}

type Result struct {
	Value any
	Error struct {
		Code, Message string
		Retryable     bool
	}
}

// send sends a request to each node in turn until one responds.
func send(method, path, body string) (result Result, err error) {
	key := make([]byte, 16)
	rand.Read(key)
	client := http.Client{Timeout: 2 * time.Second}
	for start := time.Now(); time.Since(start) < 10*time.Second; time.Sleep(100 * time.Millisecond) {
		for _, node := range nodes {
			request, err := http.NewRequest(method, node+path, strings.NewReader(body))
			if err != nil {
				return result, err
			}
			if method != "GET" { // the same key for every attempt
				request.Header.Set("Idempotency-Key", fmt.Sprintf("%x", key))
			}
			response, err := client.Do(request)
			if err != nil {
				continue // this node is down: ask the next one
			}
			result = Result{}
			err = json.NewDecoder(response.Body).Decode(&result)
			response.Body.Close()
			if err == nil && result.Error.Code == "" {
				return result, nil
			}
			if err == nil && !result.Error.Retryable {
				return result, fmt.Errorf("%s: %s", result.Error.Code, result.Error.Message)
			}
		}
	}
	return result, fmt.Errorf("no node responded in time; a write may have taken effect")
}

func main() {
	if _, err := send("PUT", "/kv/db.host", `{"value": "postgres.internal"}`); err != nil {
		panic(err)
	}
	found, err := send("GET", "/kv/db.host", "")
	fmt.Println(found.Value, err)
}
