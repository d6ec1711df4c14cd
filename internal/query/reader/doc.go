// Package reader answers questions about a log, which may consist of directories, other programs' files and URLs. It opens
// each as a [source.Source], and leaves the work to these packages:
//
//	source      the interface, with a package for each kind of source
//	merge       several sources as one log
//	follow      a reader's place in files that grow and rotate
//	jobs        listing and selecting jobs, and the job in which a run began
//	hintsearch  the search that explains an empty result
//
// Its own files:
//
//	open.go          deciding each source's kind; text_copies.go leaves out text copies of a JSON log
//	awaited.go       a followed file whose kind is not known yet
//	log.go           reading, following and scanning
//	first_search.go  collecting the values of lookups and of related records
//	page.go          paging from a bookmark
//	around.go        one record and its context
//	jobs.go          questions about jobs
//	notes.go         caveats and other notes; hints.go has those on an empty result
//	losses.go        the caveats that concern one question
//	describe.go      properties of the whole log
//	types.go         the names from package source
package reader
