/// Loads and validates the configuration of a node. [LatticeConfig] is an immutable tree with one
/// record for each section of the TOML file. [ConfigLoader] builds it from the file, the
/// environment and the command line, or reports all problems at once. `config/lattice.toml`
/// documents all keys.
///
/// Loading runs on the startup thread before any other component exists. It reads the
/// configuration, TLS and JWT key files, writes nothing, and opens no socket. The records may be
/// read from any thread.
@NullMarked
package io.lattice.server.config;

import org.jspecify.annotations.NullMarked;
