#include "budget.h"

#include "glibc.h"
#include "machine.h"

#include <stdlib.h>
#include <string.h>

#define VARIABLE "LATTICE_LIMITS_MEMORY_BYTES"
#define KEY "memory_bytes"

// As in ConfigKeys.LIMITS_MEMORY and in MemoryBudget.
static const long long BUDGET_MIN = 384LL << 20;
static const long long BUDGET_MAX = 1LL << 40;
static const long long BUDGET_PER_HEAP = 4;

// As -XX:ErgoHeapSizeLimit in config/jvm.options.
static const long long HEAP_MAX = 28LL << 30;

// As in Processors.
static const long long HEAP_PER_PROCESSOR = 64LL << 20;

// Returns the decimal number at the start of a text, or 0 if it is no allowed budget.
static long long budget_of(const char *text) {
    long long number = 0;
    for (; (*text >= '0' && *text <= '9') || *text == '_'; text++) {
        if (*text != '_' && number <= BUDGET_MAX) {
            number = 10 * number + (*text - '0');
        }
    }
    return number >= BUDGET_MIN && number <= BUDGET_MAX ? number : 0;
}

static const char *config_path(struct words arguments) {
    static const char joined[] = "--config=";
    for (size_t i = 0; i < arguments.count; i++) {
        if (starts_with(arguments.items[i], joined)) {
            return arguments.items[i] + strlen(joined);
        }
        if (equals(arguments.items[i], "--config") && i + 1 < arguments.count) {
            return arguments.items[i + 1];
        }
    }
    return NULL;
}

// Finds the key in a TOML file without parsing the file. The node parses it, reports any mistake,
// and refuses to start if its heap does not fit the budget.
static long long budget_in_file(const char *path) {
    struct stat status;
    // A pipe can be read only once.
    const char *text =
        read_status(path, &status, 0) && S_ISREG(status.st_mode) ? read_file(path) : NULL;
    struct words lines = split(text == NULL ? "" : text, "\r\n");
    for (size_t i = 0; i < lines.count; i++) {
        const char *line = lines.items[i];
        const char *key = strstr(line, KEY);
        if (key != NULL && key < line + strcspn(line, "#")) {
            const char *rest = key + strlen(KEY);
            rest += strspn(rest, "\"' \t");
            if (*rest == '=') {
                return budget_of(rest + strspn(rest, "= \t+"));
            }
        }
    }
    return 0;
}

static long long budget_in_variable(const char *value) {
    long long budget = value[strspn(value, "0123456789")] == '\0' ? budget_of(value) : 0;
    if (budget == 0) {
        fail("invalid value \"%s\" for %s: expected a number of bytes from %lld to %lld", value,
             VARIABLE, BUDGET_MIN, BUDGET_MAX);
    }
    return budget;
}

// Returns the value of limits.memory_bytes, or 0 if it is not set.
static long long configured_budget(struct words arguments) {
    const char *value = getenv(VARIABLE);
    if (value != NULL && *value != '\0') {
        return budget_in_variable(value);
    }
    const char *path = config_path(arguments);
    return path == NULL ? 0 : budget_in_file(path);
}

// Returns the number in the last option with this prefix, or `otherwise` if there is none.
static long long option_value(struct words options, const char *prefix, long long otherwise) {
    long long value = 0;
    for (size_t i = 0; i < options.count; i++) {
        if (starts_with(options.items[i], prefix)) {
            value = size_of(options.items[i] + strlen(prefix));
        }
    }
    return value > 0 ? value : otherwise;
}

// A node with little data may never need its whole budget, so it starts nevertheless.
static void warn_if_short(long long budget, long long memory) {
    if (memory < BUDGET_MIN) {
        warn("warning: the machine or container has %lld MiB of memory, but a node needs at least "
             "%lld MiB and may be killed with less",
             memory >> 20, BUDGET_MIN >> 20);
    } else if (memory >> 20 < budget >> 20) {
        warn("warning: limits.memory_bytes is %lld MiB, but the machine or container has only "
             "%lld MiB, so the node may run out of memory and be killed. Lower "
             "limits.memory_bytes, or remove it.",
             budget >> 20, memory >> 20);
    }
}

// Gives the collector and the compilers no more threads than the JVM would on a machine with as many
// processors as the heap allows. Numbers that the operator has chosen stay in force.
static void limit_threads(struct words *options, struct words chosen, long long heap) {
    long long usable = heap < 2 * HEAP_PER_PROCESSOR ? 2 : heap / HEAP_PER_PROCESSOR;
    if (option_value(chosen, "-XX:ActiveProcessorCount=", available_processors()) <= usable) {
        return;
    }
    if (option_value(chosen, "-XX:ParallelGCThreads=", 0) == 0 &&
        option_value(chosen, "-XX:ConcGCThreads=", 0) == 0) {
        long long collectors = usable <= 8 ? usable : 8 + (usable - 8) * 5 / 8;
        append(options, format("-XX:ParallelGCThreads=%lld", collectors));
    }
    if (option_value(chosen, "-XX:CICompilerCount=", 0) == 0) {
        append(options, format("-XX:CICompilerCount=%d", usable < 8 ? 2 : usable < 16 ? 4 : 12));
    }
}

// A quiet node meets cold processor caches with each request, and huge pages spare it many lookups
// of addresses. They take some memory, which the smallest budgets lack.
static void ask_for_huge_pages(struct words *options, struct words chosen, long long heap) {
    static const long long heap_min = 256LL << 20;
    static const char *const choices[] = {"-XX:?UseTransparentHugePages", "-XX:?UseLargePages",
                                          "-XX:+UseZGC"};
    if (heap >= heap_min && !has_any(chosen, choices, COUNT(choices)) &&
        has_huge_pages_on_request()) {
        append(options, "-XX:+UseTransparentHugePages");
    }
}

void append_budget(struct words *options, struct words arguments, struct words given) {
    long long budget = configured_budget(arguments);
    if (budget > 0) {
        long long heap = budget / BUDGET_PER_HEAP;
        append(options, format("-Xmx%lldm", (heap < HEAP_MAX ? heap : HEAP_MAX) >> 20));
    }
    struct words chosen = {0};
    for (size_t i = 0; i < options->count; i++) {
        append(&chosen, options->items[i]);
    }
    for (size_t i = 0; i < given.count; i++) {
        append(&chosen, given.items[i]);
    }
    long long memory = option_value(chosen, "-XX:MaxRAM=", available_memory());
    warn_if_short(budget, memory);
    long long heap = option_value(chosen, "-Xmx", memory / BUDGET_PER_HEAP);
    limit_threads(options, chosen, heap);
    ask_for_huge_pages(options, chosen, heap);
}
