/// Reads keyrings, and encrypts the objects of a backup with their keys.
@NullMarked
package io.lattice.server.backup.keyring;

import org.jspecify.annotations.NullMarked;
