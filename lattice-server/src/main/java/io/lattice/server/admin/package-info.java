/// Serves Lattice's own `Admin` service on the client port: the state of backups, the time of
/// revisions, and imports.
///
/// Calls start on event loops. Whatever reads the store runs on the scan threads.
@NullMarked
package io.lattice.server.admin;

import org.jspecify.annotations.NullMarked;
