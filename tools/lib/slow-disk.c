/* Runs a command whose syncs are delayed, as on a network volume. Requires Linux 5.19 or newer.
 *
 *   slow-disk STATE MICROSECONDS syncs|writes COMMAND...
 *
 * "syncs" delays fsync and fdatasync. "writes" also delays positional writes to files opened with O_DSYNC or O_SYNC;
 * it has to intercept every positional write for that. A seccomp filter hands the calls to a supervisor process, so
 * programs that bypass libc, such as etcd, are covered, and so are all descendants. The delay precedes the call: a
 * process that is killed meanwhile has not synced. Concurrent calls wait concurrently.
 *
 * The command keeps this process's ID. STATE is a file that holds a struct state; other processes may change the delay.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#if defined(__x86_64__)
#define NATIVE_ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define NATIVE_ARCH AUDIT_ARCH_AARCH64
#else
#error "slow-disk supports x86-64 and AArch64"
#endif

#ifndef SECCOMP_IOCTL_NOTIF_SET_FLAGS /* Linux 6.6 */
#define SECCOMP_IOCTL_NOTIF_SET_FLAGS SECCOMP_IOW(4, __u64)
#define SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP 1UL
#endif

#define MAX_WAITING 4096

struct state {
  volatile int64_t delay_micros;
  volatile int64_t delayed_calls;
  volatile int64_t waited_micros; /* by all delayed calls, as measured */
};

struct call {
  uint64_t id;
  int64_t arrival_micros;
};

static int64_t now_micros(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000LL + time.tv_nsec / 1000;
}

static bool is_sync(const struct seccomp_notif *request) {
  if (request->data.nr == SYS_fsync || request->data.nr == SYS_fdatasync) return true;
  char path[64], info[256];
  snprintf(path, sizeof path, "/proc/%u/fdinfo/%d", request->pid, (int)request->data.args[0]);
  int file = open(path, O_RDONLY);
  if (file < 0) return false;
  ssize_t length = read(file, info, sizeof info - 1);
  close(file);
  info[length < 0 ? 0 : length] = '\0';
  const char *flags = strstr(info, "flags:");
  return flags != NULL && (strtol(flags + strlen("flags:"), NULL, 8) & O_DSYNC) != 0;
}

static void resume(int listener, uint64_t id) {
  struct seccomp_notif_resp response = {.id = id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response); /* fails if the caller was killed */
}

/* Returns when no process uses the filter any more. All calls have the same delay, so the queue is FIFO. */
static void supervise(int listener, struct state *state) {
  static struct call waiting[MAX_WAITING];
  uint64_t head = 0, tail = 0;
  /* Best effort: these keep the delay exact on a busy machine. */
  prctl(PR_SET_TIMERSLACK, 1);
  sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1});
  ioctl(listener, SECCOMP_IOCTL_NOTIF_SET_FLAGS, SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP);
  for (;;) {
    struct timespec timeout, *until_due = NULL;
    if (head < tail) {
      const struct call *oldest = &waiting[head % MAX_WAITING];
      int64_t waited = now_micros() - oldest->arrival_micros, remaining = state->delay_micros - waited;
      if (remaining <= 0) {
        state->delayed_calls++;
        state->waited_micros += waited;
        resume(listener, oldest->id);
        head++;
        continue;
      }
      timeout = (struct timespec){remaining / 1000000, remaining % 1000000 * 1000};
      until_due = &timeout;
    }
    struct pollfd event = {.fd = listener, .events = tail - head < MAX_WAITING ? POLLIN : 0};
    if (ppoll(&event, 1, until_due, NULL) <= 0) continue;
    if (event.revents & POLLHUP) return;
    struct seccomp_notif request = {0};
    if (!(event.revents & POLLIN) || ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &request) != 0) continue;
    int64_t arrival = now_micros();
    if (state->delay_micros > 0 && is_sync(&request)) {
      waiting[tail++ % MAX_WAITING] = (struct call){request.id, arrival};
    } else {
      resume(listener, request.id);
    }
  }
}

static int install_filter(bool intercepts_writes) {
  uint32_t on_write = intercepts_writes ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW;
#define RETURN_FOR(number, action) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, 1), BPF_STMT(BPF_RET | BPF_K, action)
  struct sock_filter code[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, NATIVE_ARCH, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      RETURN_FOR(SYS_fsync, SECCOMP_RET_USER_NOTIF),
      RETURN_FOR(SYS_fdatasync, SECCOMP_RET_USER_NOTIF),
      RETURN_FOR(SYS_pwrite64, on_write),
      RETURN_FOR(SYS_pwritev, on_write),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog program = {sizeof code / sizeof *code, code};
  /* Without WAIT_KILLABLE_RECV, each signal would restart the delay. */
  unsigned flags =
      SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
  if (listener < 0 && errno == EACCES && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0) { /* not root */
    listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
  }
  if (listener < 0 && errno == EBUSY) errx(1, "another program, such as an outer slow-disk, already intercepts system calls");
  if (listener < 0) err(1, "cannot install the seccomp filter, which requires Linux 5.19 or newer");
  return listener;
}

static struct state *map_state(const char *path) {
  int file = open(path, O_RDWR | O_CREAT, 0600);
  if (file < 0 || ftruncate(file, sizeof(struct state)) != 0) err(1, "%s", path);
  struct state *state = mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (state == MAP_FAILED) err(1, "%s", path);
  close(file);
  return state;
}

/*
 * Starts the supervisor, which must precede the filter or it would keep the filter in use. It is a grandchild, so the
 * command has no unexpected child. It shares the descriptor table until it has read the listener's number from the pipe.
 */
static void start_supervisor(const int channel[2], struct state *state) {
  pid_t child = syscall(SYS_clone, CLONE_FILES | SIGCHLD, NULL, NULL, NULL, NULL);
  if (child < 0) err(1, "clone");
  if (child > 0) {
    int status;
    if (waitpid(child, &status, 0) < 0 || status != 0) errx(1, "cannot start the supervisor");
    return;
  }
  pid_t supervisor = syscall(SYS_clone, CLONE_FILES | SIGCHLD, NULL, NULL, NULL, NULL);
  if (supervisor != 0) _exit(supervisor < 0);
  setpgid(0, 0); /* outlives Ctrl-C: without a supervisor, syncs fail */
  alarm(60);     /* in case the filter is never installed */
  int listener;
  if (read(channel[0], &listener, sizeof listener) != sizeof listener) _exit(1);
  alarm(0);
  if (unshare(CLONE_FILES) != 0 || dup2(listener, 0) != 0) _exit(1);
  close_range(1, ~0U, 0);
  supervise(0, state);
  _exit(0);
}

int main(int argc, char **argv) {
  if (argc < 5) errx(2, "usage: slow-disk STATE MICROSECONDS syncs|writes COMMAND...");
  struct state *state = map_state(argv[1]);
  state->delay_micros = atoll(argv[2]);
  int channel[2];
  if (pipe2(channel, O_CLOEXEC) != 0) err(1, "pipe");
  start_supervisor(channel, state);
  int listener = install_filter(strcmp(argv[3], "writes") == 0);
  if (write(channel[1], &listener, sizeof listener) != sizeof listener) err(1, "write");
  execvp(argv[4], argv + 4); /* unshares the descriptor table before it closes the listener */
  err(127, "%s", argv[4]);
}
