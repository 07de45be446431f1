/// A client for the control plane, the etcd-compatible cluster that stores the manifest documents.
/// It reads, watches, puts and deletes keys under a prefix. Calls block the calling thread, and
/// each has a deadline. This package does not interpret the documents.
@NullMarked
package io.lattice.cp.client;

import org.jspecify.annotations.NullMarked;
