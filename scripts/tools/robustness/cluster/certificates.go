package cluster

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"
)

// validity reaches beyond the largest jump of a node's clock, in both directions.
const validity = 3 * 365 * 24 * time.Hour

// Domain is the parent of the server names for which every node's certificate is valid.
const Domain = ".kv.test"

// Authority is the CA of a cluster with TLS.
type Authority struct {
	root tls.Certificate
	// clients has the TLS configuration of each tenant. The common name is the tenant's name.
	clients map[string]*tls.Config
}

// NewAuthority makes a CA, and a certificate for each of the tenants.
func NewAuthority(tenants []TenantSpec) (*Authority, error) {
	root, err := issue(nil, "robustness", &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	if err != nil {
		return nil, err
	}
	a := &Authority{root: root, clients: map[string]*tls.Config{}}
	for _, tenant := range tenants {
		if a.clients[tenant.Name], err = a.Client(tenant.Name); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// Client returns the TLS configuration of a client with a new certificate for a common name.
func (a *Authority) Client(name string) (*tls.Config, error) {
	trusted := x509.NewCertPool()
	trusted.AddCert(a.root.Leaf)
	client, err := issue(&a.root, name, &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	return &tls.Config{RootCAs: trusted, Certificates: []tls.Certificate{client}}, err
}

// TLSFiles returns the paths of a certificate, its key, and the CA's certificate in a directory.
func TLSFiles(dir string) (chain, key, ca string) {
	return filepath.Join(dir, "own.crt"), filepath.Join(dir, "own.key"), filepath.Join(dir, "ca.crt")
}

// Equip writes the TLSFiles of a node.
func (a *Authority) Equip(dir, name, host string) error {
	certificate, err := issue(&a.root, name, &x509.Certificate{
		IPAddresses: []net.IP{net.ParseIP(host)},
		DNSNames:    []string{"*" + Domain},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return err
	}
	return a.Write(dir, certificate)
}

// Write writes the TLSFiles of a certificate.
func (a *Authority) Write(dir string, certificate tls.Certificate) error {
	private, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	if err != nil {
		return err
	}
	chain, key, ca := TLSFiles(dir)
	return errors.Join(writePEM(chain, "CERTIFICATE", certificate.Leaf.Raw), writePEM(key, "PRIVATE KEY", private),
		writePEM(ca, "CERTIFICATE", a.root.Leaf.Raw))
}

// issue makes a key and a certificate for it, which is self-signed if issuer is nil.
func issue(issuer *tls.Certificate, name string, template *x509.Certificate) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template.Subject = pkix.Name{CommonName: name}
	template.NotBefore, template.NotAfter = time.Now().Add(-validity), time.Now().Add(validity)
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	encoded, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(encoded)
	return tls.Certificate{Certificate: [][]byte{encoded}, PrivateKey: key, Leaf: leaf}, err
}

func writePEM(path, kind string, content []byte) error {
	return os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}), 0o600)
}
