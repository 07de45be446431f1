/// Implements etcd's Watch service: it handles the requests on each watch stream and sends the
/// responses and events. Each stream is owned by one thread, the event loop of its connection. The
/// apply thread only wakes the stream. No code here blocks the event loop, and a stream sends only
/// while its transport is writable.
@NullMarked
package io.lattice.gateway.watch;

import org.jspecify.annotations.NullMarked;
