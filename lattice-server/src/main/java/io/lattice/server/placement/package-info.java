/// Decides and changes where tenants live: the edits of the catalog behind the `Admin` service, the moves
/// that the leaders of the groups carry out, and balancing. It blocks, so it runs on threads of its own.
/// It changes a group only through the steps of its log.
@NullMarked
package io.lattice.server.placement;

import org.jspecify.annotations.NullMarked;
