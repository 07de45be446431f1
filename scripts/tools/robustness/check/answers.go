package check

import (
	"fmt"
	"slices"

	"io.lattice/tools/robustness/history"
	"io.lattice/tools/robustness/model"
)

// Owners say by whose call each revision came to be.
type Owners map[int64]*history.Call

// Answers checks that each answer is what the log's state gives at the revision that it names, and that each write that was
// answered is in the log, where it says and once.
func Answers(log *model.Log, calls []history.Call) (Owners, []Violation) {
	owners := Owners{}
	var found []Violation
	for i := range calls {
		call := &calls[i]
		if call.Fate != history.Answered {
			continue
		}
		revision := call.Answer.Revision
		wrote := changed(call)
		if revision > log.Last() || wrote && revision <= log.First || !wrote && revision < log.First {
			found = append(found, broken("nothing is lost",
				fmt.Sprintf("an answer names revision %d, the log has %d to %d", revision, log.First, log.Last()), call))
			continue
		}
		if !wrote {
			found = append(found, readAnswer(log, call)...)
			continue
		}
		if other := owners[revision]; other != nil {
			found = append(found, broken("one revision a write", fmt.Sprintf("two writes have revision %d", revision), other, call))
			continue
		}
		owners[revision] = call
		answer, changes := model.Execute(log.At(revision-1), revision-1, call.Request)
		if !slices.EqualFunc(changes, log.Changes(revision), history.Event.Same) {
			found = append(found, broken("nothing is lost",
				fmt.Sprintf("the log has another change at revision %d than the write that was answered", revision),
				call, events(log.Changes(revision))))
		} else if !sameAnswer(answer, call.Answer) {
			found = append(found, broken("answers are true", "the answer should have been: "+answer.String(), call))
		}
	}
	return owners, found
}

func readAnswer(log *model.Log, call *history.Call) []Violation {
	view := log.At(call.Answer.Revision)
	if old := call.Request.Then[0].Revision; old != 0 {
		if !log.Has(old) {
			return nil
		}
		view = log.At(old)
	}
	answer, changes := model.Execute(view, call.Answer.Revision, call.Request)
	if len(changes) > 0 || !sameAnswer(answer, call.Answer) {
		return []Violation{broken("answers are true", "the answer should have been: "+answer.String(), call)}
	}
	return nil
}

// changed tells by the answer whether the call changed something, so that its revision is its own.
func changed(call *history.Call) bool {
	steps := call.Request.Then
	if call.Request.Txn && !call.Answer.Succeeded {
		steps = call.Request.Else
	}
	for i, step := range steps {
		if step.Do == history.Put || step.Do == history.Delete && i < len(call.Answer.Results) && call.Answer.Results[i].Count > 0 {
			return true
		}
	}
	return false
}

func sameAnswer(a, b history.Answer) bool {
	return a.Revision == b.Revision && a.Succeeded == b.Succeeded &&
		slices.EqualFunc(a.Results, b.Results, func(a, b history.Result) bool {
			return a.Count == b.Count && a.More == b.More && slices.Equal(a.KVs, b.KVs)
		})
}

type events []history.Event

const eventsShownMax = 100

func (e events) String() string {
	text := ""
	for _, event := range e[:min(len(e), eventsShownMax)] {
		text += "[" + event.String() + "]"
	}
	if len(e) > eventsShownMax {
		text += fmt.Sprintf(" and %d more", len(e)-eventsShownMax)
	}
	return text
}
