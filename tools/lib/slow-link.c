/* Creates a TUN device that returns every packet after a delay, for kernels without netem.
 *
 *   slow-link DEVICE MICROSECONDS
 *
 * Prints one line when the device exists, and exits when standard input closes.
 * Adds latency only: it neither reorders packets nor limits the bandwidth.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

struct packet {
  STAILQ_ENTRY(packet) link;
  int64_t due_micros;
  size_t length;
  char bytes[];
};

static STAILQ_HEAD(, packet) in_flight = STAILQ_HEAD_INITIALIZER(in_flight);

static int64_t now_micros(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000LL + time.tv_nsec / 1000;
}

static int create_device(const char *name) {
  struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (device < 0 || ioctl(device, TUNSETIFF, &request) != 0) err(1, "cannot create %s with /dev/net/tun", name);
  return device;
}

static void receive(int device, int64_t delay_micros) {
  static char buffer[65536];
  ssize_t length = read(device, buffer, sizeof buffer);
  if (length <= 0) return;
  struct packet *packet = malloc(sizeof *packet + length);
  if (packet == NULL) err(1, "malloc");
  packet->due_micros = now_micros() + delay_micros;
  packet->length = length;
  memcpy(packet->bytes, buffer, length);
  STAILQ_INSERT_TAIL(&in_flight, packet, link);
}

static void deliver_oldest(int device) {
  struct packet *packet = STAILQ_FIRST(&in_flight);
  STAILQ_REMOVE_HEAD(&in_flight, link);
  if (write(device, packet->bytes, packet->length) < 0) warn("dropping a packet");
  free(packet);
}

int main(int argc, char **argv) {
  if (argc != 3) errx(2, "usage: slow-link DEVICE MICROSECONDS");
  int device = create_device(argv[1]);
  int64_t delay_micros = atoll(argv[2]);
  /* Best effort: these keep the delay exact on a busy machine. */
  prctl(PR_SET_TIMERSLACK, 1);
  sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1});
  puts("ready");
  fflush(stdout);
  for (;;) {
    struct timespec timeout, *until_due = NULL;
    if (!STAILQ_EMPTY(&in_flight)) {
      int64_t remaining = STAILQ_FIRST(&in_flight)->due_micros - now_micros();
      if (remaining <= 0) {
        deliver_oldest(device);
        continue;
      }
      timeout = (struct timespec){remaining / 1000000, remaining % 1000000 * 1000};
      until_due = &timeout;
    }
    struct pollfd events[] = {{.fd = device, .events = POLLIN}, {.fd = STDIN_FILENO, .events = POLLIN}};
    if (ppoll(events, 2, until_due, NULL) <= 0) continue;
    if (events[1].revents != 0) return 0;
    if (events[0].revents & POLLERR) errx(1, "the device was removed");
    receive(device, delay_micros);
  }
}
