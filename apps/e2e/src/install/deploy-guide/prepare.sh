# Runs on the workstation before the guide's commands. It provides what the guide takes as given: Redis and
# Consul on 10.0.0.4, with TLS from a company's CA and with ACLs, and a Slack webhook.

key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2)
mkdir ../backends
openssl req -x509 "${key[@]}" -subj /CN=company -keyout ../company-key.pem -out company-ca.pem 2> /dev/null
openssl req -x509 "${key[@]}" -subj /CN=backends -CA company-ca.pem -CAkey ../company-key.pem \
  -addext subjectAltName=IP:10.0.0.4 -addext basicConstraints=CA:FALSE \
  -keyout ../backends/key.pem -out ../backends/certificate.pem 2> /dev/null
REDISCLI_AUTH=$(openssl rand -hex 16)
CONSUL_HTTP_TOKEN=$(cat /proc/sys/kernel/random/uuid)
export REDISCLI_AUTH CONSUL_HTTP_TOKEN

cat > ../backends/redis.conf <<END
bind 10.0.0.4
port 0
tls-port 6379
tls-cert-file /srv/certificate.pem
tls-key-file /srv/key.pem
tls-auth-clients no
requirepass $REDISCLI_AUTH
dir /srv
appendonly yes
END
cat > ../backends/consul.hcl <<END
server = true
bootstrap_expect = 1
data_dir = "/srv/consul"
bind_addr = "10.0.0.4"
client_addr = "10.0.0.4"
disable_update_check = true
ports { http = -1, https = 8501, dns = -1 }
cert_file = "/srv/certificate.pem"
key_file = "/srv/key.pem"
acl { enabled = true, default_policy = "deny", tokens { master = "$CONSUL_HTTP_TOKEN" } }
END
printf '[Service]\nExecStart=%s /srv/redis.conf\n' "$(command -v redis-server)" > ../backends/redis.service
printf '[Service]\nExecStart=%s agent -config-file /srv/consul.hcl\n' "$(command -v consul)" \
  > ../backends/consul.service
tar -cf - -C ../backends . | ssh root@10.0.0.4 'set -e
  tar -xf - -C /srv
  cp /srv/*.service /etc/systemd/system/
  systemctl daemon-reload
  systemctl start redis consul'
await '^PONG' redis-cli -h 10.0.0.4 --tls --cacert company-ca.pem ping
await AccessorID curl -sS --cacert company-ca.pem -H "x-consul-token: $CONSUL_HTTP_TOKEN" \
  https://10.0.0.4:8501/v1/acl/token/self

touch ../slack.log
node -e "
  const server = http.createServer(async (request, response) => {
    fs.appendFileSync('../slack.log', Buffer.concat(await request.toArray()) + os.EOL);
    response.end('ok');
  });
  server.listen(8080, '10.0.0.100');" &
echo http://10.0.0.100:8080/hook > slack.url
