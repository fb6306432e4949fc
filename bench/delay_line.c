// Carries IPv4 packets between TUN devices, and holds each for a fixed time. It does the work of netem, which many
// kernels lack. Usage: delay_line DESCRIPTOR ADDRESS [DESCRIPTOR ADDRESS]...
// Each line of standard input sets the delay in microseconds. The program ends with that input.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { MOST_HOSTS = 16, DESTINATION_OFFSET = 16, LEAST_PACKET = 20, SECOND = 1000000000 };

struct packet {
    struct packet *next;
    int64_t due;
    int device;
    size_t length;
    char bytes[];
};

static struct pollfd inputs[MOST_HOSTS + 1];
static in_addr_t addresses[MOST_HOSTS];
static int hosts;
static struct packet *oldest, *newest;
static int64_t delay;

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * SECOND + time.tv_nsec;
}

static void take(int device) {
    static char bytes[1 << 16];
    ssize_t length = read(device, bytes, sizeof bytes);
    int is_ipv4 = length >= LEAST_PACKET && bytes[0] >> 4 == 4;
    for (int host = 0; is_ipv4 && host < hosts; host++) {
        if (memcmp(bytes + DESTINATION_OFFSET, &addresses[host], sizeof *addresses) == 0) {
            struct packet *packet = malloc(sizeof *packet + length);
            if (!packet) abort();
            *packet = (struct packet){.due = now() + delay, .device = inputs[host].fd, .length = length};
            memcpy(packet->bytes, bytes, length);
            *(oldest ? &newest->next : &oldest) = packet;
            newest = packet;
        }
    }
}

static void deliver(void) {
    while (oldest && oldest->due <= now()) {
        struct packet *packet = oldest;
        if (write(packet->device, packet->bytes, packet->length) < 0) exit(1);
        oldest = packet->next;
        free(packet);
    }
}

int main(int count, char **words) {
    hosts = (count - 1) / 2;
    if (hosts < 2 || hosts > MOST_HOSTS) return 2;
    for (int host = 0; host < hosts; host++) {
        inputs[host] = (struct pollfd){.fd = atoi(words[1 + 2 * host]), .events = POLLIN};
        addresses[host] = inet_addr(words[2 + 2 * host]);
    }
    inputs[hosts] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};
    prctl(PR_SET_TIMERSLACK, 1);
    for (;;) {
        int64_t left = oldest ? oldest->due - now() : 0;
        struct timespec patience = {left > 0 ? left / SECOND : 0, left > 0 ? left % SECOND : 0};
        if (ppoll(inputs, hosts + 1, oldest ? &patience : NULL, NULL) < 0) return 1;
        for (int host = 0; host < hosts; host++) {
            if (inputs[host].revents) take(inputs[host].fd);
        }
        if (inputs[hosts].revents) {
            char line[32] = {0};
            if (read(STDIN_FILENO, line, sizeof line - 1) <= 0) return 0;
            delay = atoll(line) * 1000;
        }
        deliver();
    }
}
