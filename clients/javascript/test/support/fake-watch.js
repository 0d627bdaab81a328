import { once } from 'node:events';
import { createServer } from 'node:http';
import { WebSocketServer } from 'ws';

/** A member with one subscription at a time, whose frames the test sends. Its first snapshot is the znode `/f` at 0x10. */
export class FakeWatchMember {
  /** @type {{op: string, id: string}[]} */
  frames = [];
  /** @type {URL[]} */
  requests = [];
  clusterId = 'first';
  /** The zxid of reads, and of later snapshots. */
  zxid = '0x10';
  /** @type {(url: URL) => object | Promise<object>} the body of a response; a rejection is its problem, with `status` and `code` */
  respond = () => ({});
  #send;

  /** @param {import('node:test').TestContext} t */
  static async start(t) {
    const member = new FakeWatchMember();
    const server = createServer((request, response) => member.#onRequest(request, response));
    new WebSocketServer({ server, path: '/watch' }).on('connection', (socket) => {
      socket.on('message', (data) => member.#onFrame(JSON.parse(data), socket));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => {
      server.close();
      server.closeAllConnections();
    });
    return Object.assign(member, { address: `http://127.0.0.1:${server.address().port}` });
  }

  /** @param {string} op */
  count(op) {
    return this.frames.filter((frame) => frame.op === op).length;
  }

  /** @param {object} frame */
  send(frame) {
    this.#send(frame);
  }

  /**
   * @param {string} path
   * @param {string} zxid
   * @param {object} [fields]
   */
  create(path, zxid, fields) {
    this.send({ op: 'event', event: 'created', path, zxid, pos: `${zxid}.0`, version: 0, etag: zxid, ...fields });
  }

  async #onRequest(request, response) {
    const url = new URL(request.url, this.address);
    const headers = { 'Quorate-Zxid': this.zxid, 'Quorate-Cluster': this.clusterId };
    this.requests.push(url);
    try {
      const body = JSON.stringify(await this.respond(url));
      response.writeHead(200, headers).end(body);
    } catch (problem) {
      response.writeHead(problem.status).end(JSON.stringify(problem));
    }
  }

  #onFrame(frame, socket) {
    this.frames.push(frame);
    if (frame.op === 'subscribe') {
      this.#send = (fields) => socket.send(JSON.stringify({ id: frame.id, ...fields }));
      this.send({ op: 'subscribed', zxid: this.zxid, clusterId: this.clusterId });
      this.create('/f', this.zxid, { initial: true });
      this.send({ op: 'bookmark', pos: this.zxid });
    }
  }
}
