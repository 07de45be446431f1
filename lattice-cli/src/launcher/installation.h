// Finds the files that the program runs. Both functions end the process with advice if they fail.
#pragma once

// Returns the directory that holds lib/ and config/, for the program with the given real path.
const char *find_installation(const char *program);

// Returns the installation's Java runtime, or else one of this machine that is new enough.
const char *find_java(const char *home);
