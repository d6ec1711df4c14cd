// Package windows tests with real processes what Windows does in its own way: kills, files that are open while they are
// rotated, process trees and pipes. The packages beside it need Unix. .ci/platforms runs it under Wine.
package windows
