/** A Slack webhook that appends each message to a file. usage: slack-server.ts HOST PORT FILE */
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const [host = '', port = '', file = ''] = process.argv.slice(2);
const server = createServer((request, response) => {
  void text(request).then((body) => {
    appendFileSync(file, `${JSON.stringify(JSON.parse(body))}\n`);
    response.end('ok');
  });
});
server.listen(Number(port), host);
