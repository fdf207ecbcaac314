// Lists the sections that contain every word of the query. Words match as substrings, so part of a name is enough.
const MAX_RESULTS = 50;
const pageTitles = new Map(searchIndex.docs.map(entry => [entry.location, entry.title]));
const sections = searchIndex.docs
  .filter(entry => entry.location.includes("#"))
  .map(entry => {
    const page = pageTitles.get(entry.location.split("#")[0]);
    return {...entry, title: page === entry.title ? page : `${page}: ${entry.title}`};
  });

// 0 if a word is missing. A word in the title outweighs any number in the text.
function score(section, words) {
  const title = section.title.toLowerCase();
  const text = section.text.toLowerCase();
  const scores = words.map(word => title.includes(word) ? 10 : Math.min(text.split(word).length - 1, 9));
  return scores.includes(0) ? 0 : scores.reduce((sum, each) => sum + each, 0);
}

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

function result(section, word) {
  const start = Math.max(0, section.text.toLowerCase().indexOf(word) - 80);
  const excerpt = `${start ? "…" : ""}${section.text.slice(start, start + 240)}…`;
  return element("article", {}, element("a", {href: section.location}, section.title), element("p", {}, excerpt));
}

const query = new URLSearchParams(location.search).get("q") ?? "";
const words = query.toLowerCase().match(/[^\s"`]+/g) ?? [];
const matches = sections
  .map(section => ({...section, score: score(section, words)}))
  .filter(section => section.score > 0)
  .sort((a, b) => b.score - a.score);
const shown = matches.slice(0, MAX_RESULTS);

document.getElementById("query").value = query;
document.getElementById("count").textContent =
  matches.length ? `Showing ${shown.length} of ${matches.length}.` : "No results.";
document.getElementById("results").append(...shown.map(section => result(section, words[0])));
