#pragma once

#include "text.h"

// Loads a Java runtime into this process and runs Lattice's main class with UTF-8 arguments. Returns
// the exit status, unless the Java code ends the process itself, as it normally does.
int run_java(const char *java_home, struct words options, struct words arguments);
