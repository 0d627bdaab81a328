/** The pages beside the tree, and the links to them. */

import { activityPage } from './activity.js';
import { byId } from './dom.js';
import { locksPage } from './held.js';
import { keysPage } from './keys/page.js';
import { membersPage } from './members.js';
import { migrationPage } from './migration.js';
import { overviewPage } from './overview.js';
import { queryPage } from './query.js';
import { rulesPage } from './rules/page.js';
import { servicesPage } from './services.js';
import { sessionsPage } from './sessions.js';

const PAGES = {
  overview: overviewPage, query: queryPage, locks: locksPage, activity: activityPage, sessions: sessionsPage, cluster: membersPage,
  migration: migrationPage, etcd: keysPage, rules: rulesPage, services: servicesPage,
};

/** One page at a time. A page is a function that fills an element and returns what ends it. */
export class Pages {
  #client;
  #element = byId('page');
  #name = null;
  #end = () => {};

  constructor(client) {
    this.#client = client;
  }

  /** Draws the page that a location's hash names; false when it names none. */
  open(hash) {
    const [, name, given] = hash.match(/^#(\w+)(?:\?(.*))?$/s) ?? [];
    const page = PAGES[name];
    document.body.dataset.page = page ? name : 'tree';
    document.querySelectorAll('.page-links a').forEach((link) =>
      link.setAttribute('aria-current', link.dataset.page === (name === 'migration' ? 'cluster' : document.body.dataset.page) ? 'page' : 'false'));
    // On a phone the links do not all have room.
    document.querySelector('.page-links [aria-current=page]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
    this.#element.hidden = !page;
    byId('panes').hidden = Boolean(page);
    if (name !== this.#name || !page) {
      this.#end();
      this.#end = () => {};
      this.#element.replaceChildren();
      this.#name = page ? name : null;
      if (page) {
        this.#element.scrollTop = 0;
        this.#end = page(this.#client, this.#element, decoded(given ?? '')) ?? this.#end;
      }
    }
    return Boolean(page);
  }

  /** The caller has become somebody else. */
  again() {
    this.#name = null;
    this.open(location.hash);
  }
}

/** A link that was typed may have a percent sign that stands for itself. */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
