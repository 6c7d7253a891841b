// A PKCS#11 module with the manners of other makes than SoftHSM, which does the work behind it:
// tokens that make the nonce of AES-GCM themselves, and modules that see a token come back only
// when they are asked in their own way.
//
// Invariant: it does what the words of MANNERED_TOKEN say, read at every call, and nothing else.

//   nonce-replaced   the nonce given is ignored, and the one that was used written over it
//   nonce-of-zeros   the same, and another than zeros is refused
//   nonce-behind     16 bytes of its own, behind the tag
//   away             there is no token
//   seen-by-count    after `away`, seen again when the number of slots is asked for (no buffer)
//   seen-by-start    after `away`, seen again when the module is initialised
#include <dlfcn.h>
#include <sys/random.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <string>

#include <p11-kit/pkcs11.h>

namespace {

constexpr CK_ULONG kNonceBehind = 16;

CK_FUNCTION_LIST* real = nullptr;
CK_FUNCTION_LIST mannered;
bool seen = true;  // the token, by this module
unsigned char nonce[kNonceBehind];

bool has_manner(const char* word) {
  const char* words = std::getenv("MANNERED_TOKEN");
  return words != nullptr && std::string(words).find(word) != std::string::npos;
}

bool present() {
  if (has_manner("away")) seen = false;
  return seen;
}

void look_again(const char* manner) {
  if (!has_manner("away") && has_manner(manner)) seen = true;
}

CK_RV initialize(void* arguments) {
  look_again("seen-by-start");
  return real->C_Initialize(arguments);
}

CK_RV slot_list(CK_BBOOL with_token, CK_SLOT_ID* slots, CK_ULONG* count) {
  if (slots == nullptr) look_again("seen-by-count");
  if (present()) return real->C_GetSlotList(with_token, slots, count);
  *count = 0;
  return CKR_OK;
}

CK_RV open_session(CK_SLOT_ID slot, CK_FLAGS flags, void* own, CK_NOTIFY call,
                   CK_SESSION_HANDLE* session) {
  return present() ? real->C_OpenSession(slot, flags, own, call, session) : CKR_TOKEN_NOT_PRESENT;
}

CK_RV sign_init(CK_SESSION_HANDLE session, CK_MECHANISM* how, CK_OBJECT_HANDLE key) {
  return present() ? real->C_SignInit(session, how, key) : CKR_TOKEN_NOT_PRESENT;
}

CK_RV encrypt_init(CK_SESSION_HANDLE session, CK_MECHANISM* how, CK_OBJECT_HANDLE key) {
  const bool behind = has_manner("nonce-behind");
  if (!behind && !has_manner("nonce-replaced") && !has_manner("nonce-of-zeros"))
    return real->C_EncryptInit(session, how, key);
  auto* const given = static_cast<CK_GCM_PARAMS*>(how->pParameter);
  if (has_manner("nonce-of-zeros") &&
      std::any_of(given->pIv, given->pIv + given->ulIvLen, [](unsigned char b) { return b != 0; }))
    return CKR_MECHANISM_PARAM_INVALID;
  if (::getrandom(nonce, sizeof nonce, 0) != sizeof nonce) return CKR_DEVICE_ERROR;
  CK_GCM_PARAMS own = *given;
  own.pIv = nonce;
  own.ulIvLen = behind ? kNonceBehind : given->ulIvLen;
  own.ulIvBits = own.ulIvLen * 8;
  CK_MECHANISM with_own{how->mechanism, &own, sizeof own};
  if (!behind) std::memcpy(given->pIv, nonce, given->ulIvLen);
  return real->C_EncryptInit(session, &with_own, key);
}

CK_RV encrypt(CK_SESSION_HANDLE session, unsigned char* plain, CK_ULONG length, unsigned char* out,
              CK_ULONG* size) {
  const CK_ULONG room = *size;
  const CK_RV code = real->C_Encrypt(session, plain, length, out, size);
  if (code != CKR_OK || !has_manner("nonce-behind")) return code;
  if (room < *size + kNonceBehind) return CKR_BUFFER_TOO_SMALL;
  std::memcpy(out + *size, nonce, kNonceBehind);
  *size += kNonceBehind;
  return CKR_OK;
}

}  // namespace

extern "C" __attribute__((visibility("default"))) CK_RV C_GetFunctionList(CK_FUNCTION_LIST** list) {
  void* library = ::dlopen("/usr/lib/softhsm/libsofthsm2.so", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return CKR_GENERAL_ERROR;
  const auto get = reinterpret_cast<CK_C_GetFunctionList>(::dlsym(library, "C_GetFunctionList"));
  if (get == nullptr || get(&real) != CKR_OK) return CKR_GENERAL_ERROR;
  mannered = *real;
  mannered.C_Initialize = initialize;
  mannered.C_GetSlotList = slot_list;
  mannered.C_OpenSession = open_session;
  mannered.C_SignInit = sign_init;
  mannered.C_EncryptInit = encrypt_init;
  mannered.C_Encrypt = encrypt;
  *list = &mannered;
  return CKR_OK;
}
