/*
 * Names in certificates. ACLs and mapping rules were written for Java's form of RFC 2253, which is
 * not OpenSSL's: UTF-8 stays, '=' and '#' are escaped, and all but nine attributes are a dotted
 * number with their DER in hex.
 */
#include "base/assert.h"
#include "tls/private.h"

static const char *keyword_of(int nid)
{
    static const struct {
        int nid;
        const char *keyword;
    } known[] = {{NID_commonName, "CN"},
                 {NID_countryName, "C"},
                 {NID_localityName, "L"},
                 {NID_stateOrProvinceName, "ST"},
                 {NID_organizationName, "O"},
                 {NID_organizationalUnitName, "OU"},
                 {NID_streetAddress, "STREET"},
                 {NID_domainComponent, "DC"},
                 {NID_userId, "UID"}};
    for (size_t i = 0; i < RW_COUNT(known); i++)
        if (known[i].nid == nid)
            return known[i].keyword;
    return NULL;
}

static void add_escaped(const uint8_t *text, int n, struct rw_buf *out)
{
    int first = 0, last = n - 1;
    while (first < n && text[first] == ' ')
        first++;
    while (last >= 0 && text[last] == ' ')
        last--;
    for (int i = 0; i < n; i++) {
        if (!text[i]) {
            rw_buf_add_str(out, "\\00");
            continue;
        }
        if (i < first || i > last || strchr(",=+<>#;\"\\", text[i]))
            rw_buf_add_u8(out, '\\');
        rw_buf_add_u8(out, text[i]);
    }
}

static void add_attribute(const X509_NAME_ENTRY *entry, struct rw_buf *out)
{
    const ASN1_OBJECT *type = rw_ossl.X509_NAME_ENTRY_get_object(entry);
    const ASN1_STRING *value = rw_ossl.X509_NAME_ENTRY_get_data(entry);
    const char *keyword = keyword_of(rw_ossl.OBJ_obj2nid(type));
    char number[128] = "";
    uint8_t *bytes = NULL;
    int n = keyword ? rw_ossl.ASN1_STRING_to_UTF8(&bytes, value) : -1;
    if (!keyword)
        rw_ossl.OBJ_obj2txt(number, sizeof(number), type, 1);
    rw_buf_printf(out, "%s=", keyword ? keyword : number);
    if (n >= 0) {
        add_escaped(bytes, n, out);
    } else {
        n = rw_ossl.i2d_ASN1_PRINTABLE(value, &bytes);
        out->failed |= n <= 0;
        rw_buf_add_u8(out, '#');
        for (int i = 0; i < n; i++)
            rw_buf_printf(out, "%02x", bytes[i]);
    }
    rw_ossl.CRYPTO_free(bytes, __FILE__, __LINE__);
}

static int part_of(const X509_NAME *name, int i)
{
    return rw_ossl.X509_NAME_ENTRY_set(rw_ossl.X509_NAME_get_entry(name, i));
}

/* The last part first; the attributes within one part in their own order. */
void rw_tls_subject(const X509 *certificate, struct rw_buf *out)
{
    const X509_NAME *name = rw_ossl.X509_get_subject_name(certificate);
    for (int end = rw_ossl.X509_NAME_entry_count(name), from; end > 0; end = from) {
        from = end - 1;
        while (from > 0 && part_of(name, from - 1) == part_of(name, from))
            from--;
        for (int i = from; i < end; i++) {
            add_attribute(rw_ossl.X509_NAME_get_entry(name, i), out);
            rw_buf_add_str(out, i + 1 < end ? "+" : from > 0 ? "," : "");
        }
    }
    rw_ossl.ERR_clear_error();
}

static bool has_name(const OPENSSL_STACK *names, GENERAL_NAME *name)
{
    for (int i = 0; i < rw_ossl.OPENSSL_sk_num(names); i++)
        if (rw_ossl.GENERAL_NAME_cmp(rw_ossl.OPENSSL_sk_value(names, i), name) == 0)
            return true;
    return false;
}

bool rw_tls_keeps_names(const X509 *before, const X509 *next)
{
    void *had = rw_ossl.X509_get_ext_d2i(before, NID_subject_alt_name, NULL, NULL);
    void *has = rw_ossl.X509_get_ext_d2i(next, NID_subject_alt_name, NULL, NULL);
    bool keeps = true;
    for (int i = 0; i < rw_ossl.OPENSSL_sk_num(had); i++)
        keeps = keeps && has_name(has, rw_ossl.OPENSSL_sk_value(had, i));
    rw_ossl.GENERAL_NAMES_free(had);
    rw_ossl.GENERAL_NAMES_free(has);
    return keeps;
}
