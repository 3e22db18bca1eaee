#include "protocol/security/gssapi.h"

#include <dlfcn.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5/krb5.h>

#include <array>
#include <vector>

namespace quokka {
namespace {

constexpr const char* kLibrary = "libgssapi_krb5.so.2";

// The library's functions, with the types that its headers declare.
struct Gssapi {
  decltype(&gss_accept_sec_context) accept_sec_context;
  decltype(&gss_acquire_cred_from) acquire_cred_from;
  decltype(&gss_canonicalize_name) canonicalize_name;
  decltype(&gss_delete_sec_context) delete_sec_context;
  decltype(&gss_display_name) display_name;
  decltype(&gss_display_status) display_status;
  decltype(&gss_import_name) import_name;
  decltype(&gss_init_sec_context) init_sec_context;
  decltype(&gss_release_buffer) release_buffer;
  decltype(&gss_release_cred) release_cred;
  decltype(&gss_release_name) release_name;
  decltype(&gss_unwrap) unwrap;
  decltype(&gss_wrap) wrap;
};

Result<Gssapi> load_gssapi() {
  void* const library = ::dlopen(kLibrary, RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr)
    return invalid_config(
        std::string("Kerberos needs MIT's library ") + kLibrary +
        " (Debian's package libgssapi-krb5-2), which cannot be loaded: " + ::dlerror());
  Gssapi gssapi{};
  const char* missing = nullptr;
  const auto find = [&](const char* name, auto& function) {
    function =
        reinterpret_cast<std::remove_reference_t<decltype(function)>>(::dlsym(library, name));
    if (function == nullptr) missing = name;
  };
  find("gss_accept_sec_context", gssapi.accept_sec_context);
  find("gss_acquire_cred_from", gssapi.acquire_cred_from);
  find("gss_canonicalize_name", gssapi.canonicalize_name);
  find("gss_delete_sec_context", gssapi.delete_sec_context);
  find("gss_display_name", gssapi.display_name);
  find("gss_display_status", gssapi.display_status);
  find("gss_import_name", gssapi.import_name);
  find("gss_init_sec_context", gssapi.init_sec_context);
  find("gss_release_buffer", gssapi.release_buffer);
  find("gss_release_cred", gssapi.release_cred);
  find("gss_release_name", gssapi.release_name);
  find("gss_unwrap", gssapi.unwrap);
  find("gss_wrap", gssapi.wrap);
  if (missing != nullptr)
    return invalid_config(std::string(kLibrary) + " has no function " + missing +
                          ": it is not MIT's library, or too old");
  return gssapi;
}

const Result<Gssapi>& gssapi() {
  static const Result<Gssapi> loaded = load_gssapi();
  return loaded;
}

// These OIDs are copies, because referring to the library's constants would require linking it.
gss_OID kerberos_mechanism() {
  static gss_OID_desc oid = {9, const_cast<char*>("\x2a\x86\x48\x86\xf7\x12\x01\x02\x02")};
  return &oid;
}
gss_OID principal_name_type() {
  static gss_OID_desc oid = {10, const_cast<char*>("\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01")};
  return &oid;
}
gss_OID service_name_type() {
  static gss_OID_desc oid = {10, const_cast<char*>("\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04")};
  return &oid;
}

gss_buffer_desc buffer_of(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}

// A buffer that the library fills.
class Filled {
 public:
  Filled() = default;
  ~Filled() {
    OM_uint32 ignored = 0;
    gssapi()->release_buffer(&ignored, &buffer_);
  }
  Filled(const Filled&) = delete;
  Filled& operator=(const Filled&) = delete;
  gss_buffer_t operator&() { return &buffer_; }
  std::string text() const { return {static_cast<const char*>(buffer_.value), buffer_.length}; }

 private:
  gss_buffer_desc buffer_ = {0, nullptr};
};

class Name {
 public:
  Name() = default;
  ~Name() {
    OM_uint32 ignored = 0;
    if (name_ != nullptr) gssapi()->release_name(&ignored, &name_);
  }
  Name(const Name&) = delete;
  Name& operator=(const Name&) = delete;
  gss_name_t* operator&() { return &name_; }
  gss_name_t get() const { return name_; }

 private:
  gss_name_t name_ = nullptr;
};

std::string status_text(OM_uint32 status, int type) {
  std::string text;
  OM_uint32 ignored = 0, more = 0;
  do {
    Filled part;
    if (GSS_ERROR(
            gssapi()->display_status(&ignored, status, type, kerberos_mechanism(), &more, &part)))
      break;
    text += (text.empty() ? "" : ". ") + part.text();
  } while (more != 0);
  return text;
}

// Returns advice for the most common errors.
std::string_view advice_for(OM_uint32 minor) {
  switch (static_cast<krb5_error_code>(minor)) {
    case KRB5KRB_AP_ERR_SKEW:
      return "; the clocks of client, broker and KDC may differ by clockskew of krb5.conf (5 "
             "minutes), so synchronize them";
    case KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN:
      return "; create this principal, or correct the name of the service or of the host";
    case KRB5KDC_ERR_C_PRINCIPAL_UNKNOWN:
      return "; the KDC does not know this principal";
    case KRB5KRB_AP_ERR_TKT_EXPIRED:
      return "; there is no new ticket, so look whether the KDC can be reached";
    case KRB5KDC_ERR_PREAUTH_FAILED:
    case KRB5KRB_AP_ERR_BAD_INTEGRITY:
      return "; the key tab is older than the principal's keys, so export it again";
    case KRB5_FCC_NOFILE:
      return "; run kinit first";
    case KRB5_REALM_UNKNOWN:
    case KRB5_KDC_UNREACH:
      return "; look at the realm and its kdc in krb5.conf";
    default:
      return "";
  }
}

// Must run on the thread of the failed call, because the library keeps error texts per thread.
std::string reason_of(OM_uint32 major, OM_uint32 minor) {
  const std::string detail = minor == 0 ? "" : status_text(minor, GSS_C_MECH_CODE);
  // Some errors have a detail that says "Success".
  return (detail.empty() || detail == status_text(0, GSS_C_MECH_CODE)
              ? status_text(major, GSS_C_GSS_CODE)
              : detail) +
         std::string(advice_for(minor));
}

Error refused(OM_uint32 major, OM_uint32 minor) {
  Error error{ErrorCode::SASL_AUTHENTICATION_FAILED, reason_of(major, minor)};
  // The client's own credential works, and may get tickets for other servers.
  if (static_cast<krb5_error_code>(minor) == KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN)
    error.authentication = AuthenticationFailure::rejected;
  return error;
}

// An empty principal leaves `name` null, so that the ticket cache supplies the client's name.
Status import_principal(const std::string& principal, Name& name) {
  if (principal.empty()) return {};
  gss_buffer_desc text = buffer_of(principal);
  OM_uint32 minor = 0;
  const OM_uint32 major = gssapi()->import_name(&minor, &text, principal_name_type(), &name);
  if (GSS_ERROR(major))
    return invalid_config("the principal " + principal +
                          " is not a name of Kerberos: " + reason_of(major, minor));
  return {};
}

Result<gss_cred_id_t> acquire(const GssCredential::Source& source, gss_cred_usage_t usage) {
  if (!gssapi()) return gssapi().error();
  Name name;
  if (const Status imported = import_principal(source.principal, name); !imported)
    return imported.error();
  std::vector<gss_key_value_element_desc> store;
  const std::string key_tab = "FILE:" + source.key_tab;
  if (!source.key_tab.empty())
    store.push_back({usage == GSS_C_ACCEPT ? "keytab" : "client_keytab", key_tab.c_str()});
  if (!source.ticket_cache.empty()) store.push_back({"ccache", source.ticket_cache.c_str()});
  const gss_key_value_set_desc stores = {static_cast<OM_uint32>(store.size()), store.data()};
  gss_OID_set_desc mechanisms = {1, kerberos_mechanism()};
  gss_cred_id_t credential = nullptr;
  OM_uint32 minor = 0;
  const OM_uint32 major =
      gssapi()->acquire_cred_from(&minor, name.get(), GSS_C_INDEFINITE, &mechanisms, usage,
                                  store.empty() ? nullptr : &stores, &credential, nullptr, nullptr);
  if (GSS_ERROR(major)) return Error{ErrorCode::INVALID_CONFIG, reason_of(major, minor)};
  return credential;
}

}  // namespace

Result<std::shared_ptr<const GssCredential>> GssCredential::of_service(const Source& source) {
  const Result<gss_cred_id_t> acquired = acquire(source, GSS_C_ACCEPT);
  if (!acquired) return acquired.error();
  return std::shared_ptr<const GssCredential>(new GssCredential(*acquired));
}

Result<std::shared_ptr<const GssCredential>> GssCredential::of_client(const Source& source) {
  const Result<gss_cred_id_t> acquired = acquire(source, GSS_C_INITIATE);
  if (!acquired) {
    // With an unusable keytab the library looks for tickets instead, and reports only that there
    // are none. Reading the keytab as a service reveals the real error.
    if (!source.key_tab.empty())
      if (const auto keys = of_service(source); !keys) return keys.error();
    return acquired.error();
  }
  return std::shared_ptr<const GssCredential>(new GssCredential(*acquired));
}

GssCredential::~GssCredential() {
  OM_uint32 ignored = 0;
  gss_cred_id_t handle = handle_;
  gssapi()->release_cred(&ignored, &handle);
}

GssContext::~GssContext() {
  OM_uint32 ignored = 0;
  if (context_ != nullptr) gssapi()->delete_sec_context(&ignored, &context_, GSS_C_NO_BUFFER);
}

Result<std::string> GssContext::initiate(const std::string& service, std::string_view token) {
  gss_buffer_desc name = buffer_of(service), input = buffer_of(token);
  Name target;
  Filled output;
  OM_uint32 minor = 0;
  const bool is_principal = service.contains('/');
  OM_uint32 major = gssapi()->import_name(
      &minor, &name, is_principal ? principal_name_type() : service_name_type(), &target);
  if (GSS_ERROR(major)) return refused(major, minor);
  major = gssapi()->init_sec_context(
      &minor, credential_->get(), &context_, target.get(), kerberos_mechanism(),
      GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG | GSS_C_SEQUENCE_FLAG, 0, GSS_C_NO_CHANNEL_BINDINGS,
      &input, nullptr, &output, nullptr, nullptr);
  if (GSS_ERROR(major)) return refused(major, minor);
  is_established_ = major == GSS_S_COMPLETE;
  return output.text();
}

Result<std::string> GssContext::accept(std::string_view token) {
  gss_buffer_desc input = buffer_of(token);
  Name from;
  Filled output, name;
  OM_uint32 minor = 0;
  OM_uint32 major = gssapi()->accept_sec_context(&minor, &context_, credential_->get(), &input,
                                                 GSS_C_NO_CHANNEL_BINDINGS, &from, nullptr, &output,
                                                 nullptr, nullptr, nullptr);
  if (GSS_ERROR(major)) return refused(major, minor);
  if (major == GSS_S_COMPLETE) {
    major = gssapi()->display_name(&minor, from.get(), &name, nullptr);
    if (GSS_ERROR(major)) return refused(major, minor);
    client_ = name.text();
    is_established_ = true;
  }
  return output.text();
}

Result<std::string> GssContext::wrap(std::string_view message) {
  gss_buffer_desc input = buffer_of(message);
  Filled output;
  OM_uint32 minor = 0;
  const OM_uint32 major =
      gssapi()->wrap(&minor, context_, 0, GSS_C_QOP_DEFAULT, &input, nullptr, &output);
  if (GSS_ERROR(major)) return refused(major, minor);
  return output.text();
}

Result<std::string> GssContext::unwrap(std::string_view message) {
  gss_buffer_desc input = buffer_of(message);
  Filled output;
  OM_uint32 minor = 0;
  const OM_uint32 major = gssapi()->unwrap(&minor, context_, &input, &output, nullptr, nullptr);
  if (GSS_ERROR(major)) return refused(major, minor);
  return output.text();
}

std::string default_kerberos_realm() {
  if (!gssapi()) return "";
  Name name, full;
  Filled text;
  OM_uint32 minor = 0;
  if (!import_principal("a", name) ||
      GSS_ERROR(gssapi()->canonicalize_name(&minor, name.get(), kerberos_mechanism(), &full)) ||
      GSS_ERROR(gssapi()->display_name(&minor, full.get(), &text, nullptr)))
    return "";
  const std::string principal = text.text();
  const size_t at = principal.find('@');
  return at == std::string::npos ? "" : principal.substr(at + 1);
}

}  // namespace quokka
