// The memory and the processors that this process may use. The JVM finds them too, but only after it
// has taken its options.
#pragma once

// Returns the machine's memory in bytes, or the limit of the container or service if that is less.
long long available_memory(void);

// Returns the number of processors that this process may run on, or its CPU quota if that is less.
long long available_processors(void);
