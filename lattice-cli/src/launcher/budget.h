// The heap and the JVM's own threads that follow from a node's memory budget. The JVM has to know
// them before it starts, and so before the node reads its configuration.
#pragma once

#include "text.h"

// Appends the options for the budget of a node with these arguments, and warns if the node cannot
// have that much memory. `given` are the options of the operator, which will follow.
void append_budget(struct words *options, struct words arguments, struct words given);
