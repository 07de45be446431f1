#pragma once

#include "text.h"

// The time of the jars when the class cache was made. scripts/dist reads it from this line.
#define JARS_TIME 1767225600

// Returns the JVM's options: those of config/jvm.options, those that the installation's files need,
// the heap of a node's memory budget, and those of LATTICE_JAVA_OPTS, which come last and so
// override the others.
struct words jvm_options(const char *home, const char *java_home, struct words arguments,
                         bool starts_node);
