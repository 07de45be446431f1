/// A tenant's users and roles as of one applied log entry, and the key permissions that follow from
/// them. The values are immutable, and any thread may use them. The package `txn` checks requests
/// against them, and the package `apply` changes them.
@NullMarked
package io.lattice.statemachine.auth;

import org.jspecify.annotations.NullMarked;
