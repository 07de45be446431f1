/// Parses and validates the control plane's tenant and group documents, reports all their problems,
/// and builds a manifest from them. The functions are pure, and any thread may call them. This
/// package does not know where the documents come from.
@NullMarked
package io.lattice.cp.document;

import org.jspecify.annotations.NullMarked;
