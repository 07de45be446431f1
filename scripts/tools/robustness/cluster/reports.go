package cluster

import (
	"context"
	"crypto/md5"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"io.lattice/tools/robustness/message"
	"io.lattice/tools/robustness/raftlog"
)

// The numbers of the fields in inspect.proto.
const (
	reportGroups = 5

	reportedName    = 1
	reportedMembers = 7

	memberNode          = 1
	memberListener      = 3
	memberResponds      = 4
	memberSicknessCause = 7
)

// voterName tells a running voter from a former Raft identity of the same node, which never responds.
func voterName(node string, responds bool) string {
	if responds {
		return node
	}
	return node + " (silent)"
}

// reportedMembers returns the MemberReports of each group that the node is running.
func (n *Node) reportedMembers(ctx context.Context) (map[string][]message.Message, error) {
	ctx, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	status, err := message.Call(ctx, n.probe(), "/lattice.inspect.v1.Inspect/Status")
	if err != nil {
		return nil, err
	}
	groups, err := status.Messages(reportGroups)
	if err != nil {
		return nil, err
	}
	members := map[string][]message.Message{}
	for _, group := range groups {
		if members[group.Text(reportedName)], err = group.Messages(reportedMembers); err != nil {
			return nil, err
		}
	}
	return members, nil
}

// reportedVoters returns the sorted results of voterName for each group that the node is running.
func (n *Node) reportedVoters(ctx context.Context) (map[string][]string, error) {
	groups, err := n.reportedMembers(ctx)
	if err != nil {
		return nil, err
	}
	reports := map[string][]string{}
	for group, members := range groups {
		var voters []string
		for _, member := range members {
			if member.Number(memberListener) == 0 {
				voters = append(voters, voterName(member.Text(memberNode), member.Number(memberResponds) != 0))
			}
		}
		slices.Sort(voters)
		reports[group] = voters
	}
	return reports, nil
}

// raftLog locates the node's log of a group. Its folder is a UUID that is derived from the group's name and id.
func (n *Node) raftLog(ctx context.Context, group string) (raftlog.Folder, error) {
	name := path.Join("lattice", clusterName)
	if group != FirstGroup {
		id, err := n.cluster.groupID(ctx, group)
		if err != nil {
			return "", err
		}
		name = path.Join(name, group, id)
	}
	sum := md5.Sum([]byte(name))
	sum[6], sum[8] = sum[6]&0x0f|0x30, sum[8]&0x3f|0x80
	uuid := fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:])
	return raftlog.Folder(filepath.Join(n.walDir(), uuid, "current")), nil
}
