// Package history has what clients asked and what they were told, and when. Times are nanoseconds of one monotonic clock,
// counted from the start of the program.
package history

import (
	"fmt"
	"strings"
)

// KV is the record of a key as the store shows it.
type KV struct {
	Key     string `json:"k"`
	Value   string `json:"v,omitempty"`
	Create  int64  `json:"c,omitempty"`
	Mod     int64  `json:"m,omitempty"`
	Version int64  `json:"n,omitempty"`
	Lease   int64  `json:"l,omitempty"`
}

func (kv KV) String() string {
	text := fmt.Sprintf("%s=%s (create %d, mod %d, version %d", kv.Key, Short(kv.Value), kv.Create, kv.Mod, kv.Version)
	if kv.Lease != 0 {
		text += fmt.Sprintf(", lease %x", kv.Lease)
	}
	return text + ")"
}

// Short cuts a long value for reports.
func Short(value string) string {
	if len(value) > 24 {
		return fmt.Sprintf("%s… (%d bytes)", value[:20], len(value))
	}
	return value
}

// What a step does.
const (
	Get    = "get"
	Put    = "put"
	Delete = "delete"
)

// Step is one operation of a request.
type Step struct {
	Do string `json:"do"`
	// Key, or with End the range from Key to before End.
	Key   string `json:"k"`
	End   string `json:"end,omitempty"`
	Value string `json:"v,omitempty"`
	Lease int64  `json:"l,omitempty"`
	// Revision of a get; 0: the newest.
	Revision int64 `json:"rev,omitempty"`
	Limit    int64 `json:"limit,omitempty"`
	// Previous asks a put or delete for the records that it replaces.
	Previous bool `json:"prev,omitempty"`
}

func (s Step) String() string {
	text := s.Do + " " + s.Key
	if s.End != "" {
		text += ".." + s.End
	}
	if s.Do == Put {
		text += "=" + Short(s.Value)
	}
	if s.Lease != 0 {
		text += fmt.Sprintf(" lease %x", s.Lease)
	}
	if s.Revision != 0 {
		text += fmt.Sprintf(" at %d", s.Revision)
	}
	if s.Limit != 0 {
		text += fmt.Sprintf(" limit %d", s.Limit)
	}
	return text
}

// What a comparison looks at.
const (
	ByMod     = "mod"
	ByCreate  = "create"
	ByVersion = "version"
	ByValue   = "value"
)

// Compare is a condition of a transaction: the key's Target is Relation (=, !=, <, >) Number, or Value.
type Compare struct {
	Key      string `json:"k"`
	Target   string `json:"t"`
	Relation string `json:"r"`
	Number   int64  `json:"n,omitempty"`
	Value    string `json:"v,omitempty"`
}

func (c Compare) String() string {
	if c.Target == ByValue {
		return fmt.Sprintf("%s(%s)%s%s", c.Target, c.Key, c.Relation, Short(c.Value))
	}
	return fmt.Sprintf("%s(%s)%s%d", c.Target, c.Key, c.Relation, c.Number)
}

// Request is what one call asks of the keys.
type Request struct {
	If   []Compare `json:"if,omitempty"`
	Then []Step    `json:"then"`
	Else []Step    `json:"else,omitempty"`
	// Txn: sent as a transaction. Else the only step of Then is a call of its own.
	Txn bool `json:"txn,omitempty"`
	// Serializable: a get that may be answered from what the node has.
	Serializable bool `json:"ser,omitempty"`
}

func (r Request) String() string {
	text := joined(r.Then)
	if r.Txn {
		text = fmt.Sprintf("txn if %s then %s else %s", joined(r.If), text, joined(r.Else))
	}
	if r.Serializable {
		text += " serializable"
	}
	return text
}

func joined[T fmt.Stringer](parts []T) string {
	texts := make([]string, len(parts))
	for i, part := range parts {
		texts[i] = part.String()
	}
	return "[" + strings.Join(texts, "; ") + "]"
}

// Writes tells whether the request may change something.
func (r Request) Writes() bool {
	for _, steps := range [][]Step{r.Then, r.Else} {
		for _, step := range steps {
			if step.Do != Get {
				return true
			}
		}
	}
	return false
}

// Result answers a step: what was found by a get, or replaced by a put or delete that asked for it.
type Result struct {
	KVs []KV `json:"kvs,omitempty"`
	// Count of the range's keys, whatever the limit; of the keys that were deleted.
	Count int64 `json:"n,omitempty"`
	More  bool  `json:"more,omitempty"`
}

// Answer is what the client was told.
type Answer struct {
	Revision  int64    `json:"rev,omitempty"`
	Succeeded bool     `json:"ok,omitempty"`
	Results   []Result `json:"res,omitempty"`
}

func (a Answer) String() string {
	text := fmt.Sprintf("revision %d", a.Revision)
	if a.Succeeded {
		text += ", succeeded"
	}
	for _, result := range a.Results {
		text += fmt.Sprintf(", %d %s", result.Count, joined(result.KVs))
	}
	return text
}

// Fate says what is known of a call's end.
type Fate string

const (
	// Answered calls have an Answer.
	Answered Fate = "answered"
	// Refused calls have changed nothing, and never will.
	Refused Fate = "refused"
	// Open is the fate of a call that failed in a way that leaves open whether it took effect, or will yet.
	Open Fate = "open"
)

// Call is one call of a client. A client makes one at a time.
type Call struct {
	Client int `json:"client"`
	// Node is the only one that the client talks to; empty: any.
	Node string `json:"node,omitempty"`
	// Guest calls are made by a user who may use some keys now and then.
	Guest bool `json:"guest,omitempty"`
	// Learner is true if the node may have been a learner at the time.
	Learner bool    `json:"learner,omitempty"`
	Begin   int64   `json:"begin"`
	End     int64   `json:"end"`
	Request Request `json:"ask"`
	Fate    Fate    `json:"fate"`
	Answer  Answer  `json:"answer"`
	Error   string  `json:"error,omitempty"`
}

func (c Call) String() string {
	end := c.Answer.String()
	if c.Fate != Answered {
		end = string(c.Fate) + ": " + c.Error
	}
	return fmt.Sprintf("client %d on %s, %.6f to %.6f s: %s -> %s",
		c.Client, nodeName(c.Node), seconds(c.Begin), seconds(c.End), c.Request, end)
}

func nodeName(node string) string {
	if node == "" {
		return "any node"
	}
	return node
}

func seconds(nanos int64) float64 { return float64(nanos) / 1e9 }
