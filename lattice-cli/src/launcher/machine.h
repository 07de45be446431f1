// The memory and the processors that this process may use. The JVM finds them too, but only after it
// has taken its options.
#pragma once

#include <stdbool.h>

// Returns the machine's memory in bytes, or the limit of the container or service if that is less.
long long available_memory(void);

// Returns the number of processors that this process may run on, or its CPU quota if that is less.
long long available_processors(void);

// Returns whether the kernel gives transparent huge pages of 2 MiB to the programs that ask for
// them, and only to those. With pages of 64 KiB, a huge one would take 512 MiB.
bool has_huge_pages_on_request(void);
