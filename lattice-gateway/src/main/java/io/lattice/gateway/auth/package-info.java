/// Authenticates the clients of tenants that have authentication enabled. The package contains
/// tokens, password hashing, the Auth service, and an interceptor that refuses methods that a user
/// may not call. Permissions on keys are checked elsewhere, against the state that serves the
/// request.
///
/// The code runs on event loops, except that passwords are hashed on dedicated threads.
@NullMarked
package io.lattice.gateway.auth;

import org.jspecify.annotations.NullMarked;
