// Strings, lists of them, and messages. The launcher allocates a few kilobytes and never frees them.
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

// A list of strings that grows. It starts as {0}.
struct words {
    const char **items;
    size_t count;
};

void append(struct words *list, const char *word);

// Splits a text at any of the separators, and leaves out empty parts.
struct words split(const char *text, const char *separators);

bool equals(const char *a, const char *b);

bool starts_with(const char *text, const char *prefix);

// Returns whether a word matches any of some shell patterns.
bool matches_any(const char *word, const char *const *patterns, size_t count);

// Returns whether any of the options does.
bool has_any(struct words options, const char *const *patterns, size_t count);

// Returns the value of a decimal number that may end in k, m, g or t, as in the JVM's options.
// Returns 0 if the text is no such number, or if the value is too large.
long long size_of(const char *text);

// Returns a new string, formatted as by printf.
__attribute__((format(printf, 1, 2), returns_nonnull)) char *format(const char *pattern, ...);

bool exists(const char *path);

// Returns a text file's content, or NULL with errno set.
char *read_file(const char *path);

// Writes a line to standard error.
__attribute__((format(printf, 1, 2))) void warn(const char *pattern, ...);

// Writes a line to standard error and exits with status 1.
__attribute__((format(printf, 1, 2), noreturn)) void fail(const char *pattern, ...);
