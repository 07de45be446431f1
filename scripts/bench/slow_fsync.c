/*
 * slow_fsync FILE PROGRAM [ARGUMENT...]
 *
 * Becomes PROGRAM, and delays each of its calls of fsync and fdatasync by the milliseconds that FILE names at the time.
 * It uses seccomp, because Go programs such as etcd bypass LD_PRELOAD.
 */
#define _GNU_SOURCE
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { CALLS_AT_ONCE = 8, POLL_MS = 20 };

static int listener;
static const char *delay_file;

static long delay_ms(void) {
    long ms = 0;
    FILE *file = fopen(delay_file, "r");
    if (file != NULL) {
        if (fscanf(file, "%ld", &ms) != 1) {
            ms = 0;
        }
        fclose(file);
    }
    return ms;
}

static void *delay_calls(void *unused) {
    for (;;) {
        struct seccomp_notif call = {0};
        if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0) {
            continue;
        }
        for (long waited = 0, left; (left = delay_ms() - waited) > 0; waited += POLL_MS) {
            usleep(1000 * (left < POLL_MS ? left : POLL_MS));
        }
        struct seccomp_notif_resp proceed = {.id = call.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
        /* This fails if a signal has interrupted the call, which then arrives again. */
        ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &proceed);
    }
    return unused;
}

int main(int count, char **arguments) {
    if (count < 3) {
        fputs("usage: slow_fsync FILE PROGRAM [ARGUMENT...]\n", stderr);
        return 2;
    }
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    delay_file = arguments[1];
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
    pid_t child = listener < 0 ? -1 : fork();
    if (child < 0) {
        perror("slow_fsync");
        return 1;
    }
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (int i = 1; i < CALLS_AT_ONCE; i++) {
            pthread_t thread;
            pthread_create(&thread, NULL, delay_calls, NULL);
        }
        delay_calls(NULL);
    }
    execvp(arguments[2], arguments + 2);
    perror(arguments[2]);
    return 127;
}
