package io.lattice.gateway.security;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads the common names and subject alternative names of an X.509 certificate.
public final class SubjectNames {
    /// The X.509 type number of an email address. The following constants are the other types of
    /// subject alternative names.
    public static final int RFC822_NAME = 1;

    public static final int DNS_NAME = 2;
    public static final int URI = 6;
    public static final int IP_ADDRESS = 7;

    private static final Logger LOG = LoggerFactory.getLogger(SubjectNames.class);

    private SubjectNames() {}

    /// Returns the subject's common names, usually one. The list is empty if the subject cannot be
    /// parsed.
    public static List<String> common(X509Certificate certificate) {
        String subject = certificate.getSubjectX500Principal().getName();
        List<String> names = new ArrayList<>();
        try {
            for (Rdn part : new LdapName(subject).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN")
                        && part.getValue() instanceof String name) {
                    names.add(name);
                }
            }
        } catch (InvalidNameException e) {
            LOG.warn(
                    "the subject of a certificate can't be read: {}. It counts as having no common name. If it needs one to be accepted, reissue it.",
                    subject,
                    e);
        }
        return names;
    }

    /// Returns the subject alternative names of one type. The list is empty if they cannot be
    /// parsed.
    public static List<String> alternative(X509Certificate certificate, int kind) {
        try {
            @Nullable Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream()
                            .filter(name -> name.get(0).equals(kind))
                            .map(name -> String.valueOf(name.get(1)))
                            .toList();
        } catch (CertificateParsingException e) {
            LOG.warn(
                    "the alternative names of a certificate can't be read. It counts as having none. If a client or peer is refused for that reason, reissue its certificate.",
                    e);
            return List.of();
        }
    }
}
