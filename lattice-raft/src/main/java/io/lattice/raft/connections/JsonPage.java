package io.lattice.raft.connections;

import java.util.Map;

/// The content that a port serves at one HTTP path.
///
/// @param headers further response headers, by lowercase name
public record JsonPage(String json, Map<String, String> headers) {}
