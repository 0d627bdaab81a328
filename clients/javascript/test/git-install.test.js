// npm installs a git URL by the package.json in the repository's root, which must describe this package.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const manifest = (path) => JSON.parse(readFileSync(new URL(path, import.meta.url), 'utf8'));

test('the root package has the entry points and files of the client', () => {
  const [root, client] = [manifest('../../../package.json'), manifest('../package.json')];
  const shared = ({ name, version, exports, types, engines, dependencies }) => JSON.stringify({ name, version, exports, types, engines, dependencies });
  // The client's package.json marks its files as ES modules, and npm always adds the root's LICENSE.
  const files = ['package.json', ...client.files].filter((file) => file !== 'LICENSE');

  assert.equal(shared(root), shared(client).replaceAll('"./', '"./clients/javascript/'));
  assert.deepEqual(root.files, files.map((file) => `clients/javascript/${file}`));
});
