/// Reads and edits keyrings, and encrypts the objects of a backup with their keys.
/// `docs/backup-encryption.md` describes both formats.
///
/// All calls block. The bytes of a key never leave this package, except into the keyring's file.
/// Messages name keys only by their ids, and never quote a keyring's text.
@NullMarked
package io.lattice.server.backup.keyring;

import org.jspecify.annotations.NullMarked;
