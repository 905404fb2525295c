import { AlertRoutes, Notifier, type MessageReceiver } from '@ringwatch/alerting';
import { silentLogger as logger, type Clock } from '@ringwatch/kernel';
import { systemClock, systemRandom as random } from '@ringwatch/kernel/system';
import { expect, onTestFinished, test } from 'vitest';
import { Receivers, type ReceiverFlags } from './open-receivers.ts';
import { messageOf, NEVER, openFolder, openMock } from './receivers.suite.ts';

/** Files are real, so the polls are shortened instead of simulated. */
const clock: Clock = { ...systemClock, after: (ms, run) => systemClock.after(Math.min(ms, 10), run) };

function open(flags: Partial<ReceiverFlags>): Promise<Receivers> {
  const end = new AbortController();
  onTestFinished(() => end.abort());
  const options = { externalLabels: {}, env: {}, clock, logger, signal: end.signal };
  return Receivers.open({ alertmanagerUrl: [], webhookUrl: [], ...flags }, options);
}

test('a changed file applies, and an invalid one keeps the previous receivers', async () => {
  const save = openFolder();
  const fileOf = (name: string) =>
    save('r.yml', `receivers: [{name: ${name}, type: slack, url_file: ${name}}]`);
  for (const name of ['a', 'b']) save(name, 'http://127.0.0.1:1');
  const receivers = await open({ receivers: fileOf('a') });
  const names: string[] = [];
  receivers.onChange((routing) => names.push(routing.receivers[0]!.name));
  fileOf('b');
  await expect.poll(() => names).toEqual(['b']);
  fileOf('c');
  await expect
    .poll(() => receivers.problems.get('receivers file'))
    .toContain('r.yml:1: cannot read url_file');
  expect(receivers.routing.receivers).toMatchObject([{ name: 'b' }]);
  save('c', 'http://127.0.0.1:1');
  await expect.poll(() => names).toEqual(['b', 'c']);
  expect(receivers.problems.get('receivers file')).toBeUndefined();
});

test('a changed or added template file applies, and an invalid one keeps the previous texts', async () => {
  const save = openFolder();
  const { address, requests } = await openMock();
  const define = (file: string, text: string) =>
    save(file, `{{ define "slack.default.text" }}${text}{{ end }}`);
  save('url', `http://${address}`);
  define('a.tmpl', 'first');
  const file = save('r.yml', "{templates: ['*.tmpl'], receivers: [{name: a, type: slack, url_file: url}]}");
  const receivers = await open({ receivers: file });
  const sendText = async (): Promise<unknown> => {
    await (receivers.routing.receivers[0] as MessageReceiver).send(messageOf(1, 'Down'), NEVER);
    return requests.at(-1)?.body['text'];
  };
  expect(await sendText()).toContain('first');
  define('a.tmpl', 'changed');
  await expect.poll(sendText).toContain('changed');
  define('b.tmpl', 'added');
  await expect.poll(sendText).toContain('added');
  define('b.tmpl', '{{ if }}');
  await expect.poll(() => receivers.problems.get('receivers file')).toContain('b.tmpl:1:');
  expect(await sendText()).toContain('added');
});

test('Alertmanagers are discovered and relabelled, and get relabelled alerts with their token', async () => {
  const save = openFolder();
  const { address, requests } = await openMock();
  const targets = (role: string) =>
    save('am.json', JSON.stringify([{ targets: [address], labels: { role } }]));
  targets('other');
  save('token', 'T0KEN');
  const alertingConfig = save(
    'prometheus.yml',
    `scrape_configs: [{job_name: unread, docker_sd_configs: [{}]}]
alerting:
  alert_relabel_configs: [{source_labels: [instance], regex: web-1, action: drop}]
  alertmanagers:
    - file_sd_configs: [{files: [am.json]}]
      bearer_token_file: token
      relabel_configs: [{source_labels: [role], regex: am, action: keep}]
      alert_relabel_configs: [{regex: note, action: labeldrop}]`,
  );
  const receivers = await open({ alertingConfig });
  const notifier = new Notifier({ ...receivers.routing, clock: systemClock, random, logger });
  receivers.onChange((routing) => notifier.configure(routing));
  expect(receivers.problems.get('Alertmanager discovery')).toContain('no Alertmanager is discovered');
  targets('am');
  await expect.poll(() => notifier.alertmanagerUrls).toEqual([`http://${address}/api/v2/alerts`]);
  expect(receivers.problems.get('Alertmanager discovery')).toBeUndefined();

  const notices = messageOf(2, 'Down').firing.map((alert) => ({ ...alert, endsAtMs: Date.now() + 240_000 }));
  notifier.send(notices);
  await expect
    .poll(() => requests)
    .toMatchObject([{ url: '/api/v2/alerts', headers: { authorization: 'Bearer T0KEN' } }]);
  const forwardedLabels = { alertname: 'Down', instance: 'web-0' };
  expect(requests[0]?.body).toEqual([expect.objectContaining({ labels: forwardedLabels })]);
  const routes = new AlertRoutes({ notifier, clock, externalLabels: {} });
  const alerts = notices.map(({ labels, annotations }) => ({
    labels,
    annotations,
    value: '1',
    activeAtMs: 0,
    firedAtMs: 0,
  }));
  expect([...(await routes.describe(alerts)).values()]).toEqual([{ isForwarded: true, forwardedLabels }, {}]);
  expect(routes.alertmanagerUrl).toBe(`http://${address}`);
});

test('the section of the community Helm chart loads, and a failing discovery is reported', async () => {
  const alertingConfig = openFolder()(
    'prometheus.yml',
    `alerting:
  alertmanagers:
  - kubernetes_sd_configs:
    - {role: pod, api_server: "http://${(await openMock()).address}/", bearer_token_file: absent}
    tls_config: {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
    bearer_token_file: /var/run/secrets/kubernetes.io/serviceaccount/token
    relabel_configs:
    - {source_labels: [__meta_kubernetes_pod_container_port_number], regex: "9093", action: keep}`,
  );
  const receivers = await open({ alertingConfig });
  await expect.poll(() => receivers.problems.get('Alertmanager discovery')).toContain('absent');
});
