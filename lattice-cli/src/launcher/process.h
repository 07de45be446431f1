#pragma once

// Removes what the process has inherited and the Java runtime would act on: variables for other Java
// programs, the locale, ignored and blocked signals, and closed standard streams. Also limits the
// arenas of the memory allocator.
void reset_process(void);
