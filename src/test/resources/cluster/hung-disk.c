/*
 * Blocks the syncs and synchronous writes of one process for as long as the file named by
 * HUNG_DISK_FILE exists. For LD_PRELOAD.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static void await_disk(void) {
  const char *flag = getenv("HUNG_DISK_FILE");
  while (flag && access(flag, F_OK) == 0) {
    usleep(10000);
  }
}

int fsync(int file) {
  int (*real)(int) = dlsym(RTLD_NEXT, "fsync");
  await_disk();
  return real(file);
}

int fdatasync(int file) {
  int (*real)(int) = dlsym(RTLD_NEXT, "fdatasync");
  await_disk();
  return real(file);
}

ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t offset) {
  ssize_t (*real)(int, const void *, size_t, off64_t) = dlsym(RTLD_NEXT, "pwrite64");
  if (fcntl(file, F_GETFL) & O_DSYNC) {
    await_disk();
  }
  return real(file, bytes, count, offset);
}
