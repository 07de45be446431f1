/// Stores immutable objects in a folder or in an S3 bucket. Both have the same layout, so a backup
/// can be copied from one to the other. This package knows nothing of what the objects contain.
///
/// All calls block. A store is thread-safe, and one thread owns each upload and each stream.
@NullMarked
package io.lattice.server.backup.objects;

import org.jspecify.annotations.NullMarked;
