package io.lattice.raft.metrics;

/// The work of a group's member for which its requests may have to wait.
///
/// @param disk the fsyncs of its log
/// @param apply the applying of committed entries
public record GroupWork(BusyTime disk, BusyTime apply) {}
