// Prints what it has inherited, and then each signal. Exits with status 7 after SIGTERM.
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static void print(const char *label, const char *text) {
  printf("%s ", label);
  for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
    printf(*c < ' ' || *c > '~' ? "\\x%02x" : "%c", *c);
  }
  puts("");
}

int main(int count, char **arguments, char **environment) {
  setvbuf(stdout, NULL, _IOLBF, 0);
  for (int i = 0; i < count; i++) print("argument", arguments[i]);
  while (*environment) print("variable", *environment++);
  struct stat file;
  for (int fd = 0; fd < 1024; fd++) {
    if (fstat(fd, &file) == 0) {
      printf("descriptor %d type=%o flags=%o terminal=%d\n", fd, file.st_mode & S_IFMT, fcntl(fd, F_GETFL), isatty(fd));
    }
  }
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  printf("foreground=%d umask=%o files=%ld\n", tcgetpgrp(0) == getpgrp(), umask(0), (long)files.rlim_cur);

  sigset_t all, blocked;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &blocked);
  for (int number = 1; number < NSIG; number++) {
    struct sigaction action;
    if (sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN) printf("ignores %d\n", number);
    if (sigismember(&blocked, number) == 1) printf("blocks %d\n", number);
  }
  puts("ready");
  for (int number = 0; number != SIGTERM && sigwait(&all, &number) == 0;) printf("signal %d\n", number);
  return 7;
}
