// What client.py does, by pgx.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v4"
)

const pause = 300 * time.Millisecond

var url, limit, set, local, write, read = os.Args[2], os.Args[4], os.Args[5], os.Args[6], os.Args[7], os.Args[8]

func complain(word string, err error) {
	code := "-"
	var ofServer interface{ SQLState() string }
	if errors.As(err, &ofServer) {
		code = ofServer.SQLState()
	}
	fmt.Println(word, code, strings.Join(strings.Fields(err.Error()), " "))
}

func round(connection *pgx.Conn, number int64) (err error) {
	within := context.Background()
	if limit != "0" {
		seconds, err := strconv.Atoi(limit)
		if err != nil {
			panic(err)
		}
		var cancel context.CancelFunc
		within, cancel = context.WithTimeout(within, time.Duration(seconds)*time.Second)
		defer cancel()
	}
	if number%2 == 1 {
		_, err = connection.Exec(within, write, number)
	} else {
		err = inTransaction(within, connection, number)
	}
	if err != nil {
		return err
	}
	fmt.Println("wrote", number)
	answer := ""
	if err = connection.QueryRow(within, read, number).Scan(&answer); err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return err
	}
	fmt.Println("read", number, answer)
	return nil
}

func inTransaction(within context.Context, connection *pgx.Conn, number int64) error {
	transaction, err := connection.Begin(within)
	if err != nil {
		return err
	}
	if _, err = transaction.Exec(within, local); err != nil {
		return err
	}
	if _, err = transaction.Exec(within, write, number); err != nil {
		return err
	}
	return transaction.Commit(within)
}

func main() {
	for number := int64(0); ; {
		connection, err := pgx.Connect(context.Background(), url)
		if err != nil {
			complain("refused", err)
			time.Sleep(time.Second)
			continue
		}
		if _, err = connection.Exec(context.Background(), set); err != nil {
			complain("unset", err)
		} else {
			fmt.Println("set")
		}
		for err = nil; err == nil; err = round(connection, number) {
			time.Sleep(pause)
			number++
		}
		complain("error", err)
		connection.PgConn().Conn().Close()
	}
}
