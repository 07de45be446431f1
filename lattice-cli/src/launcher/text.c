#include "text.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void append(struct words *list, const char *word) {
    list->items = realloc(list->items, (list->count + 1) * sizeof *list->items);
    if (list->items == NULL) {
        fail("out of memory");
    }
    list->items[list->count++] = word;
}

struct words split(const char *text, const char *separators) {
    struct words parts = {0};
    for (text += strspn(text, separators); *text != '\0'; text += strspn(text, separators)) {
        size_t length = strcspn(text, separators);
        append(&parts, format("%.*s", (int)length, text));
        text += length;
    }
    return parts;
}

bool equals(const char *a, const char *b) {
    return strcmp(a, b) == 0;
}

bool starts_with(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool matches_any(const char *word, const char *const *patterns, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (fnmatch(patterns[i], word, 0) == 0) {
            return true;
        }
    }
    return false;
}

char *format(const char *pattern, ...) {
    va_list values;
    va_start(values, pattern);
    char *text;
    int length = vasprintf(&text, pattern, values);
    va_end(values);
    if (length < 0) {
        fail("out of memory");
    }
    return text;
}

bool exists(const char *path) {
    return access(path, F_OK) == 0;
}

bool has_any(struct words options, const char *const *patterns, size_t count) {
    for (size_t i = 0; i < options.count; i++) {
        if (matches_any(options.items[i], patterns, count)) {
            return true;
        }
    }
    return false;
}

long long size_of(const char *text) {
    static const char units[] = "kKmMgGtT";
    static const long long most = 1LL << 56;
    long long number = 0;
    for (; *text >= '0' && *text <= '9' && number <= most; text++) {
        number = 10 * number + (*text - '0');
    }
    const char *unit = *text == '\0' ? NULL : strchr(units, *text);
    long shift = unit == NULL ? 0 : 10 * ((unit - units) / 2 + 1);
    return text[unit == NULL ? 0 : 1] == '\0' && number <= most >> shift ? number << shift : 0;
}

char *read_file(const char *path) {
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return NULL;
    }
    char *text = NULL;
    size_t capacity = 0;
    if (getdelim(&text, &capacity, '\0', file) < 0) {
        free(text);
        text = ferror(file) ? NULL : format("%s", "");
    }
    int error = errno;
    fclose(file);
    errno = error;
    return text;
}

__attribute__((format(printf, 1, 0))) static void write_line(const char *pattern, va_list values) {
    fprintf(stderr, "%s: ", program_invocation_short_name);
    vfprintf(stderr, pattern, values);
    fputc('\n', stderr);
}

void warn(const char *pattern, ...) {
    va_list values;
    va_start(values, pattern);
    write_line(pattern, values);
    va_end(values);
}

void fail(const char *pattern, ...) {
    va_list values;
    va_start(values, pattern);
    write_line(pattern, values);
    va_end(values);
    exit(EXIT_FAILURE);
}
