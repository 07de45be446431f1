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

// authority is the CA of a cluster with TLS.
type authority struct {
	root tls.Certificate
	// clients has the TLS configuration of each tenant. The common name is the tenant's name.
	clients map[string]*tls.Config
}

func newAuthority(tenants []TenantSpec) (*authority, error) {
	root, err := issue(nil, "robustness", &x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	if err != nil {
		return nil, err
	}
	a := &authority{root: root, clients: map[string]*tls.Config{}}
	trusted := x509.NewCertPool()
	trusted.AddCert(root.Leaf)
	for _, tenant := range tenants {
		client, err := issue(&root, tenant.Name, &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
		if err != nil {
			return nil, err
		}
		a.clients[tenant.Name] = &tls.Config{RootCAs: trusted, Certificates: []tls.Certificate{client}}
	}
	return a, nil
}

// tlsFiles returns the paths of the node's certificate, its key, and the CA's certificate.
func (n *Node) tlsFiles() (chain, key, ca string) {
	return filepath.Join(n.Dir, "node.crt"), filepath.Join(n.Dir, "node.key"), filepath.Join(n.Dir, "ca.crt")
}

// equip writes a node's TLS files.
func (a *authority) equip(node *Node) error {
	certificate, err := issue(&a.root, node.Name, &x509.Certificate{
		IPAddresses: []net.IP{net.ParseIP(node.Host)},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	})
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	if err != nil {
		return err
	}
	chain, key, ca := node.tlsFiles()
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
