// The first page of the site.

/** As VitePress reads it. */
export const HOME: string = `---
layout: home
hero:
  name: RaftKV
  text: A replicated key-value store
  tagline: Configuration, locks and service discovery for programs in any language, replicated by Raft
  actions:
    - { theme: brand, text: Get started, link: /docs/ }
    - { theme: alt, text: What is guaranteed, link: /docs/guarantees }
features:
  - { title: Durable writes, details: "A write is acknowledged only after a majority has synced it to disk." }
  - { title: Any node takes any request, details: "One address is enough. No redirects, no special client." }
  - { title: Locks with fencing tokens, details: "Make a write conditional on still holding the lock." }
  - { title: Read the source, details: "Raft, the log on disk and the state machine, from end to end, in one repository." }
---
`;
