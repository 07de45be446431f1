/// Says what each method of the client port is, for the interceptors that treat methods differently.
/// The package holds only constants, and depends on no other part of the gateway.
@NullMarked
package io.lattice.gateway.methods;

import org.jspecify.annotations.NullMarked;
