package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

const user, password = "app", "app-secret"

// nil without LOGIN_CA: see ../../matrix/README.md.
func trust() *tls.Config {
	if os.Getenv("LOGIN_CA") == "" {
		return nil
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("LOGIN_CA"))))
	return &tls.Config{RootCAs: roots}
}

func franzOptions(more ...kgo.Opt) []kgo.Opt {
	if config := trust(); config != nil {
		more = append(more, kgo.DialTLSConfig(config),
			kgo.SASL(scram.Auth{User: user, Pass: password}.AsSha512Mechanism()))
	}
	return append(more, kgo.SeedBrokers(broker))
}

func saramaLogin(c *sarama.Config) {
	c.Net.TLS.Config = trust()
	c.Net.TLS.Enable = c.Net.TLS.Config != nil
	c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Password = c.Net.TLS.Enable, user, password
}
