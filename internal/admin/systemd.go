package admin

import "net"

// NotifySystemd sends a state such as READY=1 to the socket that systemd names in $NOTIFY_SOCKET for a service of
// Type=notify. Without a socket it does nothing. See sd_notify(3).
func NotifySystemd(socket, state string) error {
	if socket == "" {
		return nil
	}
	c, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Write([]byte(state))
	return err
}
