// Runs its arguments on a new terminal, with extra descriptors, ignored signals and a lower limit.
// Standard input is typed at the terminal, except that W resizes it. Exits with the child's status.
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static void finish(int number) {
  int status;
  wait(&status);
  _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

int main(int count, char **arguments) {
  int terminal = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
  if (terminal < 0 || grantpt(terminal) || unlockpt(terminal)) return 126;
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  signal(SIGCHLD, finish);
  if (fork() == 0) {
    setsid();
    dup2(open(ptsname(terminal), O_RDWR | O_CLOEXEC), 0);
    dup2(0, 3);
    dup2(1, 9);
    dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), 200);
    for (int number = 1; number < NSIG; number++) signal(number, number == SIGHUP || number == SIGPIPE ? SIG_IGN : SIG_DFL);
    if (getenv("DEFAULT_SIGHUP")) signal(SIGHUP, SIG_DFL);
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = 1000;
    setrlimit(RLIMIT_NOFILE, &files);
    setenv("LATIN_1", "caf\xe9", 1);
    execvp(arguments[1], arguments + 1);
    _exit(127);
  }
  struct winsize size = {.ws_row = 40, .ws_col = 100};
  for (char key; read(0, &key, 1) == 1;) {
    if ((key == 'W' ? ioctl(terminal, TIOCSWINSZ, &size) : write(terminal, &key, 1)) < 0) return 126;
  }
}
