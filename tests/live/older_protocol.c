// Loaded before OpenSSL by upgrade_test.py: to its peers, this daemon speaks the previous major
// version of the protocol.
//
// Invariant: only the `major` of a Hello is changed, in both directions.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stddef.h>

typedef int (*Transfer)(void *ssl, unsigned char *data, size_t size, size_t *done);

enum { kMajorAt = 7 };

// A frame's length, field 1 of the Envelope with its length, and field 1 of the Hello.
static int begins_with_hello(const unsigned char *data, size_t size) {
  return size > kMajorAt && (data[0] | data[1] | data[2]) == 0 && data[3] == data[5] + 2 &&
         data[4] == 0x0a && data[6] == 0x08;
}

int SSL_write_ex(void *ssl, unsigned char *data, size_t size, size_t *done) {
  if (begins_with_hello(data, size)) --data[kMajorAt];
  return ((Transfer)dlsym(RTLD_NEXT, "SSL_write_ex"))(ssl, data, size, done);
}

int SSL_read_ex(void *ssl, unsigned char *data, size_t size, size_t *done) {
  const int code = ((Transfer)dlsym(RTLD_NEXT, "SSL_read_ex"))(ssl, data, size, done);
  if (code == 1 && begins_with_hello(data, *done)) ++data[kMajorAt];
  return code;
}
