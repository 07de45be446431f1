/// Tests of the `Inspect` service, its commands and the console.
package io.lattice.it.inspect;
